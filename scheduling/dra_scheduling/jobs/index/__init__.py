"""The parts of `JobIndex`, one for each of its jobs. They are its base classes, so a question costs one call."""
