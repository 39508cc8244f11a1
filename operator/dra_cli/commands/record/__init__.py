"""`dra record`: the jobs of a cluster as a table that grows."""
