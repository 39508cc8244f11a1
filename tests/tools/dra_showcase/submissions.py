"""What the teams of the example submit, and when."""

from collections.abc import Iterator
from typing import NamedTuple

from dra_showcase.hardware import DRIVER, MODEL, PROFILES, RACK, RESOURCE, Json, manifest


class Submission(NamedTuple):
    """A workload, created `minutes` before the end. `device` is a model, a MIG profile, or a share of an L40S.

    A `kind` is Gang (a Job with a PodGroup), Deployment or Pod.
    """

    minutes: float
    queue: str
    name: str
    kind: str
    pods: int
    gpus: int
    device: str
    run_time: str = ""
    priority: str = "train"
    cpu: int = 0
    in_one_rack: bool = False


SUBMISSIONS = (
    Submission(600, "serving", "chat", "Deployment", 4, 4, "H200", priority="inference"),
    Submission(590, "serving", "embeddings", "Deployment", 5, 1, "L4", priority="inference"),
    Submission(580, "serving", "reranker", "Deployment", 5, 1, "3g.40gb", priority="inference"),
    Submission(570, "serving", "guardrail", "Deployment", 7, 1, "1g.20gb", priority="inference"),
    Submission(560, "serving", "captions", "Deployment", 3, 1, "24Gi", priority="inference"),
    Submission(420, "language", "llm-pretrain", "Gang", 5, 8, "H100", "30h", in_one_rack=True),
    Submission(400, "speech", "features", "Gang", 1, 5, "H100", "16h", cpu=94),
    Submission(360, "vision", "diffusion", "Gang", 2, 8, "H100", "8h", in_one_rack=True),
    Submission(330, "vision", "video-gen", "Gang", 2, 8, "H200", "12h"),
    Submission(300, "speech", "asr-large", "Gang", 2, 8, "H100", "9h"),
    Submission(280, "notebooks", "notebook-1", "Pod", 1, 1, "12Gi", priority="build"),
    Submission(260, "notebooks", "notebook-2", "Pod", 1, 1, "12Gi", priority="build"),
    Submission(240, "vision", "depth", "Gang", 1, 6, "H100", "5h"),
    Submission(230, "vision", "segment", "Gang", 2, 1, "A100", "10h"),
    Submission(200, "language", "reward-model", "Gang", 1, 5, "H100", "4h50m"),
    Submission(190, "notebooks", "notebook-3", "Pod", 1, 1, "36Gi", priority="build"),
    Submission(180, "notebooks", "students", "Deployment", 5, 1, "1g.20gb", priority="build"),
    Submission(170, "notebooks", "notebook-4", "Pod", 1, 1, "12Gi", priority="build"),
    Submission(150, "vision", "lr-sweep", "Gang", 2, 4, "H200", "6h", "sweep"),
    Submission(140, "vision", "ablation", "Gang", 2, 2, "H200", "5h", "sweep"),
    Submission(130, "speech", "vocoder", "Gang", 1, 3, "H200", "7h"),
    Submission(120, "speech", "diarize", "Gang", 2, 1, "L40S", "6h"),
    Submission(95, "language", "tokenizer", "Gang", 1, 8, "B200", "12h"),
    Submission(55, "language", "llm-long-context", "Gang", 4, 8, "H100", "20h", in_one_rack=True),
    Submission(38, "language", "llm-eval", "Gang", 1, 8, "H200", "2h"),
    Submission(31, "vision", "world-model", "Gang", 3, 8, "H100", "10h"),
    Submission(26, "speech", "tts-finetune", "Gang", 1, 4, "H100", "6h"),
    Submission(22, "notebooks", "notebook-5", "Pod", 1, 4, "H200", priority="build"),
    Submission(19, "notebooks", "notebook-6", "Pod", 1, 6, "H100", priority="build"),
    Submission(17, "speech", "legacy-asr", "Pod", 1, 1, "V100", "2h"),
    Submission(12, "speech", "translate", "Gang", 1, 4, "H200", "3h"),
    Submission(6, "language", "moe-train", "Gang", 2, 8, "B200", "24h"),
    Submission(4, "speech", "alignment", "Gang", 2, 8, "H100", "4h"),
    Submission(1, "serving", "chat-canary", "Deployment", 1, 8, "B200", priority="inference"),
)


def manifests_of(one: Submission) -> Iterator[Json]:
    """Yield the workload and what it refers to, in the namespace that is named after its queue."""
    notes = {"dra-scheduler.dev/expected-run-time": one.run_time} if one.run_time else {}
    labels = {"app": one.name, "kai.scheduler/queue": one.queue}
    meta = {"namespace": one.queue, "labels": labels}
    spec = _pod_spec(one)
    if "resourceClaims" in spec:
        claim = {"spec": {"devices": {"requests": [{"name": "gpu", "exactly": _request(one)}]}}}
        yield manifest(RESOURCE, "ResourceClaimTemplate", one.name, meta, spec=claim)
    if one.kind == "Pod":
        yield manifest("v1", "Pod", one.name, meta | {"annotations": notes}, spec=spec)
    elif one.kind == "Deployment":
        template = {"metadata": {"labels": labels}, "spec": spec}
        deployment = {"replicas": one.pods, "selector": {"matchLabels": labels}, "template": template}
        yield manifest("apps/v1", "Deployment", one.name, meta, spec=deployment)
    else:
        group: Json = {"minMember": one.pods, "queue": one.queue, "priorityClassName": one.priority}
        if one.in_one_rack:
            group["topologyConstraint"] = {"topology": "datacenter", "requiredTopologyLevel": RACK}
        yield manifest("scheduling.run.ai/v2alpha2", "PodGroup", one.name, meta | {"annotations": notes}, spec=group)
        template = {
            "metadata": {"labels": labels, "annotations": {"pod-group-name": one.name}},
            "spec": spec | {"restartPolicy": "Never"},
        }
        job = {"parallelism": one.pods, "completions": one.pods, "backoffLimit": 20, "template": template}
        job["podFailurePolicy"] = {"rules": [{"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget"}]}]}
        yield manifest("batch/v1", "Job", one.name, meta, spec=job)


def _pod_spec(one: Submission) -> Json:
    cpu = one.cpu or (4 * one.gpus if one.device[0].isalpha() else 2)
    resources: Json = {"requests": {"cpu": str(cpu), "memory": f"{8 * cpu}Gi"}}
    container = {"name": "main", "image": f"example.com/{one.queue}/{one.name}", "resources": resources}
    spec: Json = {"schedulerName": "dra-scheduler", "priorityClassName": one.priority, "containers": [container]}
    if one.device == "L4":
        resources["limits"] = {"nvidia.com/gpu": str(one.gpus)}
        return spec | {"nodeSelector": {MODEL: "NVIDIA-L4"}}
    resources["claims"] = [{"name": "gpu"}]
    return spec | {"resourceClaims": [{"name": "gpu", "resourceClaimTemplateName": one.name}]}


def _request(one: Submission) -> Json:
    is_share, is_partition = one.device.endswith("Gi"), one.device in PROFILES
    model = "L40S" if is_share else one.device
    test = f'profile == "{one.device}"' if is_partition else f'productName == "NVIDIA {model}"'
    return {
        "deviceClassName": "mig.nvidia.com" if is_partition else DRIVER,
        "count": one.gpus,
        "selectors": [{"cel": {"expression": f'device.attributes["{DRIVER}"].{test}'}}],
        **({"capacity": {"requests": {"memory": one.device}}} if is_share else {}),
    }
