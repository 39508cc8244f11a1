"""The changes of meaning between releases, each with a search for the objects of a cluster that it concerns."""
