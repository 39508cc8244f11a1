"""Derives PodGroups from workloads. The role `podgroups` and the simulator use the same functions."""
