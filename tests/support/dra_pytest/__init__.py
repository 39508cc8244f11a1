"""Plugins for pytest that know nothing of the product."""
