"""Which replicas of services have quota: in their order, in place of equal ones, and during a rollout."""
