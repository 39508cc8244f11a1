"""The fake provider, kubelets and DRA drivers for NodeClaims of the group `dra-scheduler.dev`."""
