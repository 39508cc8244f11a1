"""The short answer that `dra explain` and the web view open with."""
