"""`dra replay`: plays a recording of the operator again. Tables of jobs are in `simulate/job_replay`."""
