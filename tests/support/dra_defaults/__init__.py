"""A cluster with the default installation, its users, and stand-ins for its kubelets. tests/defaults plays on it."""
