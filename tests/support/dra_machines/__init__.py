"""The lives of nodes that the real Karpenter and the real Cluster API launch."""
