"""An administrator's week: its plans, its edits of Queues and of the NodePool, and its planted faults."""
