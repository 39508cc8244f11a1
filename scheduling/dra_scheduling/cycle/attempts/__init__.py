"""Attempts for pending jobs. Start with `job_attempts`, which shows the whole way of one job."""
