"""What waiting jobs are shown: status, queue position and expected start. No decision depends on it."""
