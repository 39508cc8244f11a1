"""`dra simulate --jobs`: plays the arrivals and run times of a table of jobs through the scheduling loop."""
