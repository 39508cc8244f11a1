"""`dra simulate --jobs`: its flags and its output. `simulation.job_replay` does the work."""
