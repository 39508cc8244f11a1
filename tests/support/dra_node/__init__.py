"""Real nodes beside the control plane: kubelet, containerd, runc and DRA drivers. See docs/testing.md."""
