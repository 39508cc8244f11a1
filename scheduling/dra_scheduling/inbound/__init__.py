"""The unbound pods of other schedulers, and the room that they may be on their way to."""
