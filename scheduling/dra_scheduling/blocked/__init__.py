"""Which pending pods no free room would let start, and what follows from each reason."""
