"""Compares the rules for pods with kube-scheduler's own plugins."""
