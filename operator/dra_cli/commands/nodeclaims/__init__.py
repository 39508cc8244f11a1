"""`dra nodeclaims`: the nodes to come."""
