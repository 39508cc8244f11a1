"""What earlier releases called things. Each use of an old name works, and warns with the new one.

This package imports nothing of the product until an old name is asked for.
"""
