"""What users can set: the scheduling settings that the operator and `dra` share, and what tenants can write."""
