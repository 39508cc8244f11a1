"""Finds the pod templates in a workload of any kind, and how many pods each stands for.

A pod template is found by its shape (`…template.spec.containers`), so Deployment, StatefulSet, Job, JobSet, MPIJob,
RayCluster or LeaderWorkerSet need no description each; what multiplies it is found on the way down (`replicas`,
`parallelism`, `completions`). Grove has a bare `podSpec` instead, and scaling groups beside its cliques.
"""

from collections.abc import Iterator, Mapping

import msgspec
from msgspec.structs import replace

from dra_cli.manifests.input_limits import MOST_PODS
from dra_scheduling.jobs.families.ray import SUBMITTING_MODES
from dra_scheduling.wire.objects import InvalidObjectError

# Their templates are for later.
NOT_NOW = frozenset(
    {
        ("batch", "CronJob"),
        ("keda.sh", "ScaledJob"),
        ("ray.io", "RayCronJob"),
    }
)


class WorkloadPodTemplate(msgspec.Struct, frozen=True, kw_only=True):
    """A pod template in a workload: where its pod spec stands, the role of its pods, how many there should be.

    `holders` are the mappings on the way from the workload's spec down to the template.
    """

    path: str
    role: str
    count: int
    raw: Mapping[str, object]
    holders: tuple[Mapping[str, object], ...] = ()

    @property
    def is_suspended(self) -> bool:
        """Whether it is to have no pods for now, because something that holds it is suspended."""
        return any(map(_is_suspended, self.holders))


def pod_templates(raw: Mapping[str, object]) -> tuple[WorkloadPodTemplate, ...]:
    """Return the pod templates of an object of any kind; none for what is no workload.

    Raises `InvalidObjectError` for a number of replicas that is none.
    """
    group = str(raw.get("apiVersion")).rpartition("/")[0]
    spec = raw.get("spec")
    if (group, raw.get("kind")) in NOT_NOW or not isinstance(spec, Mapping):
        return ()
    return tuple(_below(spec, "$.spec", role=""))


def count_in(holder: Mapping[str, object], field: str, default: int) -> int:
    """Return a count of a workload's spec or status, or the default where it has none."""
    value = holder.get(field)
    return value if isinstance(value, int) else default


def scaling_group(holder: Mapping[str, object], clique: str) -> tuple[int, Mapping[str, object]]:
    """Return the index and the fields of Grove's scaling group that a clique is in; no fields if there is none."""
    groups = holder.get("podCliqueScalingGroups")
    for number, group in enumerate(groups if isinstance(groups, list) else ()):
        if isinstance(group, Mapping) and isinstance(names := group.get("cliqueNames"), list) and clique in names:
            return number, group
    return 0, {}


def _below(value: Mapping[str, object], path: str, role: str) -> list[WorkloadPodTemplate]:
    found = [template for key in value for template in _behind(value, key, path, role)]
    # Only what holds a template is a workload: elsewhere `replicas` may be anything, as in the schema of a CRD.
    if not found:
        return []
    copies = 0 if _is_suspended(value) else _copies(value, path)
    return [
        replace(one, count=one.count * copies * _scaled(value, one.role, path), holders=(value, *one.holders))
        for one in found
    ]


def _behind(value: Mapping[str, object], key: str, path: str, role: str) -> Iterator[WorkloadPodTemplate]:
    child, here = value[key], f"{path}.{key}"
    if key.lower().endswith("template") and isinstance(child, Mapping) and _is_pod_template(child):
        yield WorkloadPodTemplate(path=f"{here}.spec", role=role, count=_group_share(value, key, path), raw=child)
    elif key == "podSpec" and "roleName" in value and _is_pod_template({"spec": child}):
        yield WorkloadPodTemplate(path=here, role=role, count=1, raw={"spec": child})
    elif isinstance(child, Mapping):
        yield from _below(child, here, _joined(role, key) if path.endswith("ReplicaSpecs") else role)
    elif isinstance(child, list):
        for number, item in enumerate(child):
            if isinstance(item, Mapping):
                name = item.get("name") or item.get("groupName")
                yield from _below(item, f"{here}[{number}]", _joined(role, name))


def _is_pod_template(value: Mapping[str, object]) -> bool:
    spec = value.get("spec")
    return isinstance(spec, Mapping) and isinstance(spec.get("containers"), list)


def _joined(role: str, name: object) -> str:
    own = name.lower() if isinstance(name, str) else ""
    return f"{role}-{own}" if role and own else role or own


def _copies(value: Mapping[str, object], path: str) -> int:
    """Return how many of everything below `value` there are: replicas, their hosts, or pods of a Job at once."""
    at_once = _number(value, "parallelism", path, default=1)
    # A replica of a RayCluster's worker group is a slice of so many hosts, each of which has a pod.
    hosts = _number(value, "numOfHosts", path, default=1)
    return _replicas(value, path) * hosts * min(at_once, _number(value, "completions", path, at_once))


def _replicas(value: Mapping[str, object], path: str) -> int:
    """Return `replicas` within its bounds, as KubeRay does: without it, a group starts at its minimum."""
    wanted = _number(value, "replicas", path, default=_number(value, "minReplicas", path, default=1))
    wanted = max(wanted, _number(value, "minReplicas", path, default=0))
    # No bound of ours holds for the maximum: KubeRay's default is the largest int32.
    most = value.get("maxReplicas")
    return min(wanted, most) if isinstance(most, int) and most >= 0 else wanted


def _is_suspended(value: Mapping[str, object]) -> bool:
    """Whether it is to have no pods for now; the jobs of Kubeflow say so in their `runPolicy`."""
    return any(isinstance(one, Mapping) and one.get("suspend") is True for one in (value, value.get("runPolicy")))


def _scaled(value: Mapping[str, object], clique: str, path: str) -> int:
    """Return the replicas of the scaling group that a clique is in, 1 for everything else."""
    number, group = scaling_group(value, clique)
    return _number(group, "replicas", f"{path}.podCliqueScalingGroups[{number}]", default=1)


def _group_share(value: Mapping[str, object], key: str, path: str) -> int:
    """Return the template's pods in a RayJob, or in a group of a LeaderWorkerSet (`size` counts the leader)."""
    if key == "submitterPodTemplate":
        return int((value.get("submissionMode") or "") in SUBMITTING_MODES)
    if key != "workerTemplate":
        return 1
    return max(_number(value, "size", path, default=1) - ("leaderTemplate" in value), 0)


def _number(value: Mapping[str, object], key: str, path: str, default: int) -> int:
    number = value.get(key)
    if number is None:
        return default
    if not isinstance(number, int) or isinstance(number, bool) or not 0 <= number <= MOST_PODS:
        raise InvalidObjectError("", f"{path}.{key}", f"expected a whole number from 0 to {MOST_PODS}, got {number!r}")
    return number
