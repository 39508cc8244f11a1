"""Scenarios for real nodes: YAML files with a cluster and steps. `tests/e2e/README.md` describes the format."""

import re
import signal
import time
import uuid
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Any

import msgspec
import yaml

from dra_builders import gpu_worlds, manifests
from dra_cluster.mirror import CLAIMS, EVENTS, PODS
from dra_controlplane.client import Json, path_of
from dra_controlplane.installation import apply_fraction_policies
from dra_node.cluster import RealCluster
from dra_node.containers import with_probe
from dra_node.drivers import DRIVERS, Driver
from dra_node.node import PATIENCE

SCENARIOS = Path(__file__).parents[2] / "e2e/scenarios"
RANGE = re.compile(r"(.*)\*(\d+)")
DISRUPTIVE = frozenset({"start", "stop", "kill", "apply", "kubectl", "policies", "queues"})
"""After these steps a cluster is not used for another scenario."""


class Scenario(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """One document of a file. `violations` are patterns of those that are known and must occur."""

    name: str
    steps: tuple[dict[str, Any], ...]
    nodes: dict[str, tuple[str, ...]] = msgspec.field(default_factory=lambda: {"node-1": ("gpu",)})
    drivers: dict[str, Driver] = msgspec.field(default_factory=dict)
    gates: tuple[str, ...] = ()
    settings: dict[str, str] = msgspec.field(default_factory=dict)
    violations: tuple[str, ...] = ()

    def __post_init__(self) -> None:
        for number, step in enumerate(self.steps, start=1):
            if len(step) != 1 or not hasattr(Steps, f"step_{next(iter(step))}"):
                raise ValueError(f"{self.name}: step {number} is none of the known steps: {', '.join(step)}")

    @property
    def is_disruptive(self) -> bool:
        """Whether it may leave the cluster different from how it was."""
        return any(step.keys() & DISRUPTIVE for step in self.steps)


def read_scenarios(folder: Path = SCENARIOS) -> Iterator[Scenario]:
    """The scenarios of all files of a folder. Raises `msgspec.ValidationError`."""
    for path in sorted(folder.glob("*.yaml")):
        yield from (msgspec.convert(document, Scenario) for document in yaml.safe_load_all(path.read_text()))


def contains(found: object, wanted: object) -> bool:
    """Whether a JSON value has all that is wanted: more keys are allowed, more items are not, null means absent."""
    if isinstance(wanted, dict):
        return isinstance(found, dict) and all(contains(found.get(key), one) for key, one in wanted.items())
    if isinstance(wanted, list):
        return isinstance(found, list) and len(found) == len(wanted) and all(map(contains, found, wanted, strict=False))
    return found == wanted


def play(scenario: Scenario, cluster: RealCluster) -> None:
    """Runs the steps in a new namespace, then checks the invariants and cleans up."""
    steps = Steps(cluster, {**DRIVERS, **scenario.drivers})
    for node, processes in scenario.nodes.items():
        steps.step_start([f"{node}/{name}" for name in processes if not cluster.nodes[node].is_running(name)])
    cluster.start("operator")
    position = "the start"
    try:
        for number, step in enumerate(scenario.steps, start=1):
            position = f"step {number}, {step}"
            ((name, argument),) = step.items()
            getattr(steps, f"step_{name}")(argument)
        position = "the end"
        steps.finish(scenario.violations)
    except Exception as error:
        error.add_note("\n".join((f"at {position}", *cluster.describe(steps.namespace))))
        raise


class Steps:
    """What a scenario can do and expect, in a namespace of its own. Expectations wait until they hold."""

    def __init__(self, cluster: RealCluster, drivers: Mapping[str, Driver] = DRIVERS) -> None:
        self._cluster, self._api, self._mirror, self._drivers = cluster, cluster.api, cluster.mirror, dict(drivers)
        self.namespace = f"e2e-{uuid.uuid4().hex[:8]}"
        namespace = manifests.namespace(self.namespace)
        namespace["metadata"]["labels"] = {"resource.kubernetes.io/admin-access": "true"}
        self._api.create(namespace)
        self._until(lambda: self._api.find("v1/serviceaccounts", "default", namespace=self.namespace), "an account")

    def finish(self, known: tuple[str, ...] = ()) -> None:
        """Checks what must hold after any scenario, before and after its pods are deleted."""
        self._cluster.wait_ledger_agrees()
        self._cluster.clear(self.namespace)
        self._cluster.wait_ledger_agrees()
        found = self._cluster.violations(self.namespace)
        assert len(found) == len(known), found
        assert all(map(re.search, known, found, strict=False)), found

    def pod(self, name: str) -> Json:
        """A pod as last seen, empty if there is none."""
        return self._mirror.find(PODS, self.namespace, name) or {}

    def step_templates(self, templates: Mapping[str, Json]) -> None:
        """Create ResourceClaimTemplates: name to `spec.spec.devices`."""
        for name, devices in templates.items():
            self._api.create(
                manifests.template(name) | {"spec": {"spec": {"devices": devices}}}, namespace=self.namespace
            )

    def step_claims(self, claims: Mapping[str, Json]) -> None:
        """Create ResourceClaims: name to `spec.devices`."""
        for name, devices in claims.items():
            self._api.create(manifests.claim(name) | {"spec": {"devices": devices}}, namespace=self.namespace)

    def step_pods(self, pods: Mapping[str, Json]) -> None:
        """Create pods that run the probe: name to PodSpec, which may hold the pod's `annotations` and `labels`."""
        for name, given in _expanded(pods):
            pod = manifests.pod(name) | {"spec": with_probe(given)}
            pod["metadata"] |= {key: pod["spec"].pop(key, {}) for key in ("annotations", "labels")}
            self._api.create(pod, namespace=self.namespace)
            self._mirror.see(PODS, self.namespace, name)

    def step_apply(self, documents: list[Json]) -> None:
        """Apply manifests. The pods of a workload run the probe."""
        for document in documents:
            spec = document.get("spec", {})
            if "containers" in (template := spec.get("template", {})).get("spec", {}):
                spec = spec | {"template": template | {"spec": with_probe(template["spec"])}}
            self._api.apply(document | ({"spec": spec} if spec else {}), namespace=self.namespace)

    def step_policies(self, _: None) -> None:
        """Install the admission policies for fractions of GPUs, and wait until they are in force."""
        apply_fraction_policies(self._api)

    def step_queues(self, quotas: Mapping[str, float]) -> None:
        """Create Queues that may borrow: name to the quota of GPUs."""
        for name, quota in quotas.items():
            self._api.create(gpu_worlds.queue(name, {"quota": quota}))

    def step_kubectl(self, words: list[str]) -> None:
        """Run kubectl in the namespace."""
        self._cluster.kubectl(f"--namespace={self.namespace}", *words)

    def step_delete(self, pods: Mapping[str, int | None]) -> None:
        """Delete pods without waiting: name to grace period, null for the pod's own and 0 to force."""
        for name, grace in _expanded(pods):
            self._api.delete(PODS, name, namespace=self.namespace, options={"gracePeriodSeconds": grace})

    def step_bind(self, pods: Mapping[str, str]) -> None:
        """Bind pods as another scheduler would: name to node."""
        for name, node in pods.items():
            path = path_of(PODS, name, namespace=self.namespace, subresource="binding")
            self._api.request("POST", path, {"metadata": {"name": name}, "target": {"name": node}})

    def step_configure(self, drivers: Mapping[str, Json]) -> None:
        """Change how drivers are started from now on."""
        self._drivers |= msgspec.convert(drivers, dict[str, Driver])

    def step_start(self, processes: list[str]) -> None:
        """Start `operator`, `kube-scheduler`, or a process of a node such as `node-1/kubelet`."""
        for process in processes:
            self._cluster.start(process, self._drivers)

    def step_stop(self, processes: list[str]) -> None:
        """End processes with SIGTERM."""
        for process in processes:
            self._cluster.stop(process, signal.SIGTERM)

    def step_kill(self, processes: list[str]) -> None:
        """End processes with SIGKILL."""
        for process in processes:
            self._cluster.stop(process, signal.SIGKILL)

    def step_sleep(self, seconds: float) -> None:
        """Give something that must not happen these seconds to happen."""
        time.sleep(seconds)

    def step_sees(self, pods: Mapping[str, Mapping[str, Any]]) -> None:
        """Expect containers to start: pod to container to a number of devices, their names, or some variables."""
        for name, containers in _expanded(pods):
            for container, wanted in containers.items():
                report = self._until(partial(self._report, name, container), f"{name}/{container} to start")
                found = {int: len(report.devices), list: report.devices, dict: report.environment}[type(wanted)]
                assert contains(found, wanted), f"{report.title} sees {found}, not {wanted}"

    def step_undisturbed(self, pods: Mapping[str, str]) -> None:
        """Expect that pods have started once and never stopped: name to a later pod, beside which they were alive."""
        self._mirror.catch_up(self.namespace)
        for name, later in _expanded(pods):
            states = [pod for _, pod in self._mirror.history(PODS, self.namespace) if pod["metadata"]["name"] == name]
            assert len({pod["metadata"]["uid"] for pod in states}) == 1, f"{name} was replaced"
            assert not any("deletionTimestamp" in pod["metadata"] for pod in states), f"{name} was deleted"
            runs = [one.id for one in self._cluster.reports() if one.pod_uid == states[0]["metadata"]["uid"]]
            assert len(runs) == len(states[0]["spec"]["containers"]), f"{name} has had the runs {runs}"
            reports = self._cluster.reports_of(self.pod(later)).values()
            assert any({*runs} <= {*one.beside} for one in reports), f"{name} was not alive when {later} started"

    def step_exited(self, pods: Mapping[str, int]) -> None:
        """Expect the containers of pods to have ended, even if the pods are gone: name to exit code."""
        for name, code in _expanded(pods):
            self._expect(partial(self._exit_codes, name), {code})

    def step_running(self, pods: Mapping[str, int]) -> None:
        """Expect the numbers of all running pods with devices, by `NODE/device-plugin` and `NODE/dra`."""
        self._expect(lambda: sorted(Counter(self._running()).items()), sorted(pods.items()))

    def step_pending(self, pods: Mapping[str, str]) -> None:
        """Expect pods to be unbound: name to a part of the message of `PodScheduled`."""
        for name, text in _expanded(pods):
            self._until(partial(self._is_pending, name, text), f"{name} to be pending with {text!r}")

    def step_pod(self, pods: Mapping[str, Json | None]) -> None:
        """Expect fields of pods: name to a part of the object, null for a pod that is gone."""
        for name, wanted in _expanded(pods):
            self._expect(partial(self._mirror.find, PODS, self.namespace, name), wanted)

    def step_claim(self, claims: Mapping[str, Json]) -> None:
        """Expect fields of claims: the beginning of the name to a part of the object."""
        for prefix, wanted in claims.items():
            self._expect(partial(self._claim, prefix), wanted)

    def step_objects(self, resources: Mapping[str, list[Json]]) -> None:
        """Expect all objects of a resource such as `v1/nodes`, in the order of their names."""
        for resource, wanted in resources.items():
            self._expect(partial(self._api.list, resource), {"items": wanted})

    def step_event(self, pods: Mapping[str, str]) -> None:
        """Expect events: pod to a part of `Reason: message`."""
        for name, text in pods.items():
            self._until(partial(self._has_event, name, text), f"an event of {name} with {text!r}")

    def step_published(self, drivers: Mapping[str, int]) -> None:
        """Expect drivers to publish: `node-1/gpu` to a number of devices."""
        for driver, count in drivers.items():
            self._expect(partial(self._cluster.published, driver), count)

    def _until(self, question: Callable[[], Any], what: str) -> Any:
        return self._mirror.until(question, what, seconds=PATIENCE)

    def _expect(self, read: Callable[[], object], wanted: object) -> None:
        try:
            self._until(lambda: contains(read(), wanted), str(wanted))
        except TimeoutError:
            raise AssertionError(f"expected {wanted}, found {read()}") from None

    def _report(self, name: str, container: str) -> object:
        pod = self.pod(name)
        assert pod["status"]["phase"] != "Failed", pod["status"]
        return self._cluster.reports_of(pod).get(container)

    def _exit_codes(self, name: str) -> set[int]:
        states = (pod for _, pod in self._mirror.history(PODS, self.namespace) if pod["metadata"]["name"] == name)
        containers = (one["state"] for pod in states for one in pod["status"].get("containerStatuses", ()))
        return {one["terminated"]["exitCode"] for one in containers if "terminated" in one}

    def _running(self) -> Iterator[str]:
        for pod in self._mirror.items(PODS, self.namespace):
            if pod["status"]["phase"] == "Running":
                reports = (one for one in self._cluster.reports_of(pod).values() if one.devices)
                sources = {"device-plugin" if one.from_plugin else "dra" for one in reports}
                yield from (f"{pod['spec']['nodeName']}/{source}" for source in sources)

    def _is_pending(self, name: str, text: str) -> bool:
        pod = self.pod(name)
        assert not pod["spec"].get("nodeName"), f"{name} is bound"
        conditions = pod["status"].get("conditions", ())
        return any(text in one.get("message", "") for one in conditions if one["type"] == "PodScheduled")

    def _claim(self, prefix: str) -> Json | None:
        claims = self._mirror.items(CLAIMS, self.namespace)
        return next((claim for claim in claims if claim["metadata"]["name"].startswith(prefix)), None)

    def _has_event(self, name: str, text: str) -> bool:
        events = (one for one in self._mirror.items(EVENTS, self.namespace) if one["involvedObject"]["name"] == name)
        return any(text in f"{event['reason']}: {event.get('message')}" for event in events)


def _expanded(by_name: Mapping[str, Any]) -> Iterator[tuple[str, Any]]:
    """The items, where the name `job*3` stands for `job-0`, `job-1` and `job-2`."""
    for name, value in by_name.items():
        many = RANGE.fullmatch(name)
        names = [f"{many[1]}-{number}" for number in range(int(many[2]))] if many else [name]
        yield from ((one, value) for one in names)
