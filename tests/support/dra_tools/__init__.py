"""Programs of other projects that make and the tests run, such as Helm, kubectl and Python."""
