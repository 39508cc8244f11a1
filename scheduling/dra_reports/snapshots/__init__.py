"""The objects that a report is made from, and what the scheduler has written on them."""
