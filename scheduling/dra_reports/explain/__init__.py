"""Explains why each node does or does not fit a pod, down to the devices of each request."""
