"""`dra explain`: why a pod or a workload waits, or where it runs."""
