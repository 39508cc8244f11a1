"""Which pods belong to a job, how many it has, and how many it needs."""
