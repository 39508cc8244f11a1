"""Finds the best node for a pod class without evaluating every node again for every pod."""

from dra_deprecated.old_places import keep_old_names

keep_old_names(__name__)
