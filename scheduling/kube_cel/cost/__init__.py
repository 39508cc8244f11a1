"""What an expression costs: estimated when it is compiled, and counted while it runs."""
