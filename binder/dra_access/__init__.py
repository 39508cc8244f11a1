"""Reaching a cluster as kubectl does, for the operator and `dra`: `dra_access.connection.connect` is the way in."""
