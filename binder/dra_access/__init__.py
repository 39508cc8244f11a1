"""Reaching a cluster as kubectl does, for the operator and `dra`: `dra_access.connection.connect` is the way in."""

from dra_deprecated.old_places import keep_old_modules

keep_old_modules(__name__)
