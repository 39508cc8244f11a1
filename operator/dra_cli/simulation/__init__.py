"""Drives the scheduling loop without a cluster: over manifests, a table of jobs, or a what-if."""
