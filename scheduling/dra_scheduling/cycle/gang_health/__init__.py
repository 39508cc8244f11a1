"""Keeps gangs whole: admits their leaders, repairs them, and evicts those that are stale or never ready."""
