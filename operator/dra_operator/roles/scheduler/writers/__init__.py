"""Writes what the loop decides to the API server. Each kind of object has its writer."""
