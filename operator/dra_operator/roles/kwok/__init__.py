"""The fake provider, kubelets and DRA drivers for NodeClaims of the group `dra-scheduler.dev`.

It is a role of our own, because the tests need faults in provider, kubelet and drivers, through the API alone.
"""
