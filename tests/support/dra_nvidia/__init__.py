"""NVIDIA's own DRA driver, on machines without a GPU."""
