"""What happens when a replica starts or stops leading, and when a shard has no leader."""
