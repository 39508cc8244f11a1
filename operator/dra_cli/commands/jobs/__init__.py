"""`dra jobs`: what runs and what waits."""
