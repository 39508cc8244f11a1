"""One file for each family of workloads: all that is known of its kinds. `jobs/owners/owner_kinds` is the table."""
