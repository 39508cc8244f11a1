"""Tables of jobs that have run: a CSV, the output of `sacct`, or the jobs of a dump."""
