"""For tests of programs on the library: builders of API values, and the binder's ports in memory."""
