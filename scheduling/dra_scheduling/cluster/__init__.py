"""The cluster as scheduling sees it, kept up to date object by object."""

from dra_scheduling.cluster.cluster import Cluster

__all__ = ["Cluster"]
