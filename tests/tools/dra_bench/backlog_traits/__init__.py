"""What a cluster with a backlog may have beside whole GPUs. Traits can be combined."""
