"""`dra usage`: the GPU hours of a period."""
