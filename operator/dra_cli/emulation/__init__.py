"""Adds to manifests what admission and controllers would add in a cluster."""
