"""`dra claims`: ResourceClaims and who uses them."""
