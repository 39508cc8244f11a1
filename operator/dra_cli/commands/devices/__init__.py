"""`dra devices`: used and free devices."""
