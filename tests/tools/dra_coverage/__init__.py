"""Branch coverage of the product in every process of a test run.

coverage.py saves when a process ends, and tests kill the operator. Here each branch is written when it is first taken.
"""
