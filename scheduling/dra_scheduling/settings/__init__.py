"""The table of scheduling settings that the operator and `dra` share, and how a setting is declared and parsed."""
