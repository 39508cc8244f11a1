"""What queues are charged and ask for, the capacity that they share, and what their limits leave to a pod."""
