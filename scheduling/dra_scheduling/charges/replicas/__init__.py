"""Which replicas of services have quota: the rules, their order, equal replicas, and rollouts."""
