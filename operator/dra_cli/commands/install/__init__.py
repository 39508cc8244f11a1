"""`dra install`: the manifests that kubectl is to apply."""
