"""Pod affinity and topology spread in a plan, where some nodes do not exist yet."""
