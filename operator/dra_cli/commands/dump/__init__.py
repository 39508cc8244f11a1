"""`dra dump`: the objects of a cluster as a file."""
