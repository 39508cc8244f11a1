"""How good a feasible node is for a pod: the terms of a score, and the profiles that combine them."""
