"""Scenarios with queues, gangs, victims and time, played in the library, by `dra simulate` and on a server."""
