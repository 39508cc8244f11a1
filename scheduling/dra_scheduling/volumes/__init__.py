"""Volumes: the storage objects of a cluster, what placed pods take of them, and the matching of claims to a node."""
