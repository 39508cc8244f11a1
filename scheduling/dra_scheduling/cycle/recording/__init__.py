"""Records what a loop observes and decides, and replays it."""
