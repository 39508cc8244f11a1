"""The backtracking search for devices on one node, with its constraints and proofs of shortage."""
