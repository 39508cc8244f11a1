"""Where a command gets its objects from: a live cluster, a dump or manifests."""
