"""`dra completion`: completion in a shell."""
