"""`dra replay`: plays a recording of the operator again."""
