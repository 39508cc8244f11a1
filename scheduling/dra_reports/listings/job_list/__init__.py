"""The list of `dra jobs` and of the web view's Jobs page."""
