"""`dra maintenance`: the planned windows, and who will still run then."""
