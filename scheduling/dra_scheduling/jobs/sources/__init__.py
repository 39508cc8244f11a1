"""Reads the PodGroups of each API into the same job."""
