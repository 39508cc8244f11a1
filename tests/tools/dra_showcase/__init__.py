"""The example cluster of `dra ui --example`, and the README's screenshot of it.

It is a dump of a morning that the scheduler's loop has played, since a state written by hand may be one that never
occurs. A test checks that the scheduler leaves it as it is.
"""
