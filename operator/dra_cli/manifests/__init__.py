"""Reads files into manifests, and validates them as an API server would."""
