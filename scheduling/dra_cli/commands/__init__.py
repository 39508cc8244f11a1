"""The commands of `dra`. Each has a folder: `flags.py` has its help and imports nothing heavy, `run.py` its work."""
