"""The scheduling loop alone, driven step by step. It imports only the product, so that other commits can borrow it."""
