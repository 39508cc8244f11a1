"""Words in and out: tables, JSON, YAML and CSV, problems with the input, and what kubectl takes for a kind."""
