"""The pods that wait: the scheduling queue, its order, and the changes that make a pod worth another attempt."""
