"""Plays files through the operator, and collects what each outlet then says about a job that waits."""
