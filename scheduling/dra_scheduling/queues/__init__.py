"""Queues: their tree, fair shares, the order in which they are served, and who may reclaim from whom."""
