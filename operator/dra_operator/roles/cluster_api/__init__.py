"""The role `cluster-api`: one standalone Machine of Cluster API for each NodeClaim."""
