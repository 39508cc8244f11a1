"""A kubelet's rules for a pod's manifest, on any API server. Each status is for a strategic merge patch."""


def claim_names(pod: dict) -> list[str]:
    """Return the claims that kubelet prepares for the pod. One that does not exist yet has an empty name."""
    status = pod["status"]
    made = {one["name"]: one["resourceClaimName"] for one in status.get("resourceClaimStatuses", ())}
    names = [one.get("resourceClaimName") or made.get(one["name"], "") for one in pod["spec"].get("resourceClaims", ())]
    special = status.get("extendedResourceClaimStatus")
    return [*names, special["resourceClaimName"]] if special else names


def is_finished(pod: dict) -> bool:
    return pod["status"].get("phase") in {"Succeeded", "Failed"}


def started(pod: dict, now: str, *, is_ready: bool = True, restarts: int = 0) -> dict:
    """Return the status once the container runs. Readiness gates keep the pod from being ready."""
    return _status(pod, now, "Running", {"running": {"startedAt": now}}, is_ready=is_ready, restarts=restarts)


def unprepared(pod: dict, now: str) -> dict:
    """Return the status while a driver fails to prepare the pod's claims."""
    status = _status(pod, now, "Pending", {"waiting": {"reason": "ContainerCreating"}})
    return status | {"conditions": [_condition("PodReadyToStartContainers", now, holds=False), *status["conditions"]]}


def gates_opened(pod: dict, now: str) -> dict:
    kinds = ["Ready", *(gate["conditionType"] for gate in pod["spec"]["readinessGates"])]
    return {"conditions": [_condition(kind, now, holds=True) for kind in kinds]}


def ended(pod: dict, now: str, code: int) -> dict:
    """Return the status once the container has ended for good."""
    state = {"exitCode": code, "reason": "Error" if code else "Completed", "finishedAt": now}
    return _status(pod, now, "Failed" if code else "Succeeded", {"terminated": state})


def rejected(now: str) -> dict:
    """Return the status of a pod that is not admitted."""
    message = "Pod was rejected: Allocate failed due to no healthy devices present"
    return {"phase": "Failed", "reason": "UnexpectedAdmissionError", "message": message, "startTime": now}


def is_restarted(pod: dict, code: int) -> bool:
    """Whether the container is started again after it has exited by itself."""
    return pod["spec"]["restartPolicy"] in ({"Always", "OnFailure"} if code else {"Always"})


def _status(pod: dict, now: str, phase: str, state: dict, *, is_ready: bool = False, restarts: int = 0) -> dict:
    container = {key: pod["spec"]["containers"][0][key] for key in ("name", "image")}
    return {
        "phase": phase,
        "startTime": pod["status"].get("startTime") or now,
        "conditions": [
            _condition("ContainersReady", now, holds=is_ready),
            _condition("Ready", now, holds=is_ready and "readinessGates" not in pod["spec"]),
        ],
        "containerStatuses": [container | {"ready": is_ready, "restartCount": restarts, "state": state}],
    }


def _condition(kind: str, now: str, *, holds: bool) -> dict:
    return {"type": kind, "status": str(holds), "lastTransitionTime": now}
