"""Tells what the scheduler has decided, and why: as values and texts, without I/O. No decision depends on it."""
