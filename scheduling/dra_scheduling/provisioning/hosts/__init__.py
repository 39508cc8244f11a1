"""The hosts of a plan: existing nodes, in-flight NodeClaims and new ones, and whether each takes a pod."""

from dra_deprecated.old_places import keep_old_names

keep_old_names(__name__)
