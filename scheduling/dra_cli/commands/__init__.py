"""The commands of `dra`. Each has a folder with its flags, its work and its output."""
