"""The parts that add and remove nodes, and the NodeClaims that pods wait for."""
