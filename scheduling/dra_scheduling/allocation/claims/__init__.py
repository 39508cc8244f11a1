"""What the ResourceClaims of a pod ask for, validated and compiled once for all nodes."""
