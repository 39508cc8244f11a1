"""`dra instancetype from-node`: an InstanceType from nodes that run."""
