"""The binder's ports in memory."""
