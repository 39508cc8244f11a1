"""`dra gangs`: groups and other waiting jobs."""
