"""The parts that evict for another job or for a faulty device, and what follows each eviction to its end."""
