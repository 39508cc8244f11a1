"""`dra queues`: the tree of queues, and device hours."""
