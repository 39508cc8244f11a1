"""Emulates the controllers of storage: they create claims, bind them and provision volumes."""
