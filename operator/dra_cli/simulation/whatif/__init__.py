"""What a pasted manifest would change in a cluster, worked out by a child process within a budget."""
