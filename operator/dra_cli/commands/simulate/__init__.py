"""`dra simulate`: what the scheduler would do with manifests, or with a table of jobs."""
