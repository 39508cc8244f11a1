"""Kubernetes' own integration tests, run against the operator as a black box."""
