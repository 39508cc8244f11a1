"""The role `cluster-api`: one standalone Machine of Cluster API for each NodeClaim.

The replicas of a MachineDeployment cannot say whose Machine is whose, and removing a certain one takes two writes. The
price is that this role notices a changed template itself, and that nothing remediates an unhealthy Machine.
"""
