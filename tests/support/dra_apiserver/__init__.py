"""A Kubernetes API server in memory. `tests/apiserver/test_contract.py` holds it to what the real one does."""
