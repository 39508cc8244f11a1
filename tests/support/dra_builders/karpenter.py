"""Karpenter's objects, in the words of the shorthand."""

from dra_builders.shorthand import Json

CLASS = {"group": "karpenter.test", "kind": "TestNodeClass", "name": "default"}
STUCK = {"type": "Initialized", "status": "Unknown", "reason": "ResourceNotRegistered"}
GPU = "nvidia.com/gpu"


def their_pool(*, ready: bool = True, **said: object) -> Json:
    """A NodePool that Karpenter serves."""
    condition = {"type": "Ready", "status": str(ready), "reason": "Ready" if ready else "NodeClassNotReady"}
    return {"spec": {"template": {"spec": {"nodeClassRef": CLASS}}}, "status": {"conditions": [condition]}, **said}


def their_claim(requests: Json, **said: object) -> Json:
    """A NodeClaim that Karpenter has planned in the pool `theirs`, later than any pod was created."""
    spec = {"nodeClassRef": CLASS, "resources": {"requests": {"pods": "2", "cpu": "1", **requests}}}
    return {"pool": "theirs", "spec": spec, "metadata": {"creationTimestamp": "2030-01-01T00:00:00Z"}, **said}
