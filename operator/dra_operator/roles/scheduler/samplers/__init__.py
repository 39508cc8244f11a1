"""Reads the state of the loop at intervals, for status, Events and metrics."""
