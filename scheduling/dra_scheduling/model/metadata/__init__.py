"""What is stored in annotations and conditions of other objects, and in which format."""
