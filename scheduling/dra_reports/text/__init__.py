"""What all reports are worded with: tables, names, and what is wrong with an input."""
