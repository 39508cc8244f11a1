"""Who would be evicted after a drain or a change of objects: the loop is played until nothing more follows."""
