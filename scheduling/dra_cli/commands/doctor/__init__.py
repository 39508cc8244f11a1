"""`dra doctor`: whether a cluster can run the scheduler, and does, judged by the operator's own rules."""
