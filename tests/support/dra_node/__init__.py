"""Real nodes beside the control plane: kubelet, containerd, runc and DRA drivers. See tests/e2e/README.md."""
