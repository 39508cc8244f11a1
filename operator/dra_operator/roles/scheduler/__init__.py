"""The role `scheduler`: the loop's thread, the writers of its decisions, samplers of its state, and leadership."""
