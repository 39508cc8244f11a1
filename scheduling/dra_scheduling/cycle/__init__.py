"""The scheduling cycle: which pending pods are tried, in which order, and what is decided for each."""

from dra_deprecated.old_places import keep_old_names

keep_old_names(__name__)
