"""Room and devices that are kept from other pods: reservations, held places and cool-downs.

A *hold* is one such piece of room, and all holds are in one `HoldBook`. The size of a paused workload and the earlier
spec of a Queue keep no room. They are stored in the same book only so that they survive a restart.
"""
