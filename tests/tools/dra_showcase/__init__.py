"""The example cluster of `dra ui --example`, and the README's screenshot of it."""
