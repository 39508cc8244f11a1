"""Jobs: the units of scheduling. A job is a lone pod or a group of pods, whichever API described it."""
