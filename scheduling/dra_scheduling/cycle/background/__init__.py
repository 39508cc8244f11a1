"""Searches that take too long for the loop: they go on in a copy of it, and their results are checked again."""
