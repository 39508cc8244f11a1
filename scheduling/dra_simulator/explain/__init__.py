"""Explains why each node does or does not fit a pod, down to the devices of each request."""

from dra_deprecated.old_places import keep_old_names

keep_old_names(__name__)
