"""Plays random clusters over simulated hours, and checks what happened in them."""
