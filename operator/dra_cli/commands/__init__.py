"""The commands of `dra`. Most have a folder: `flags.py` has the help and imports nothing heavy, `run.py` the work.

`completion` and `version` are single files, and `dra ui` is in `dra_cli/ui`.
"""
