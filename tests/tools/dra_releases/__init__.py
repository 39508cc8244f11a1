"""What a release offered and stored, taken from a checkout of it, for `tests/releases`."""
