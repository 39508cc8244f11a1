"""Places the minimum of a job as a whole, within its topology constraints."""
