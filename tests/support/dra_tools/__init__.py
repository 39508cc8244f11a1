"""Programs of other projects that tests run: Helm, kubectl, kustomize and a second Python."""
