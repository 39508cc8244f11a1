"""Searches that take too long for the loop: they go on in a copy of it, and their results are checked again.

The copy is a fork, which takes milliseconds. Undoing and redoing the trial evictions for each new pod would cost as
much as the search, and a second `Cluster` takes seconds to build.
"""
