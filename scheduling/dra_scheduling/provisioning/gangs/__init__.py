"""Plans new nodes for a gang, for all of its minimum or for none of it."""
