"""An exhaustive judge of the promise that a quota is a guarantee, over random small worlds."""
