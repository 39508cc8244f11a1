"""Which pods are in which topology domain: the indexes behind inter-pod affinity and topology spread."""
