"""`dra idle`: the jobs that hold GPUs and do not use them."""
