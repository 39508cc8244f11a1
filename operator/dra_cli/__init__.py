"""The command `dra`: plays the scheduler on files, explains a live cluster, and installs the operator."""
