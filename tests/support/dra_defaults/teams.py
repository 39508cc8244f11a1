"""A user with the role `edit` in one namespace, and what has become of that user's pods."""

import json
from collections.abc import Iterator
from functools import cached_property
from http import HTTPStatus

import pytest

from dra_cluster.mirror import EVENTS, PODS
from dra_cluster.world import OF_CLUSTER
from dra_controlplane.client import ApiClient, ApiError, Json, path_of
from dra_controlplane.waiting import wait_until
from dra_defaults.site import Site
from dra_defaults.workloads import KUBE, budget, pod


class Team:
    """It writes with the user's own certificate. `queue` is empty for a namespace without one."""

    def __init__(self, site: Site, namespace: str, queue: str) -> None:
        self._site, self.namespace, self.queue = site, namespace, queue
        self.user = f"user-of-{namespace}"
        self._kubeconfig = site.plane.kubeconfig_for_user(self.user)
        self.api = ApiClient.from_kubeconfig(self._kubeconfig)

    def create(self, body: Json) -> Json:
        return self.api.create(body, namespace=self.namespace)

    def start(self, body: Json) -> list[Json]:
        """Creates a pod or a workload, and returns its pods once they all run."""
        count = body["spec"].get("parallelism", body["spec"].get("replicas", 1))
        return self.until(self.create(body)["metadata"]["name"], running=count)

    def protect(self, name: str, count: int) -> None:
        """Writes a budget that allows no eviction among the workload's pods, and waits until it counts them."""

        def is_counted() -> bool:
            stored = self.api.get("policy/v1/poddisruptionbudgets", name, namespace=self.namespace)
            return stored["status"]["currentHealthy"] == count

        self.create(budget(name, count))
        wait_until(is_counted, "the budget to count its pods")

    def refusal(self, body: Json) -> str:
        """The message with which the server refuses to create this."""
        with pytest.raises(ApiError) as refused:
            self.create(body)
        return refused.value.message

    def warnings(self, body: Json) -> str:
        """What `kubectl apply` shows beside its success."""
        flags = f"--kubeconfig {self._kubeconfig} -n {self.namespace} --dry-run=server --validate=false"
        ended = self._site.admin.attempt(f"kubectl apply {flags} -f - <<'END'\n{json.dumps(body)}\nEND")
        assert ended.returncode == 0, ended.stderr
        return ended.stderr

    def admitted(self, body: Json) -> Json | None:
        """A pod as admission would leave it, or None if it is refused. It is not stored."""
        try:
            return self.api.request("POST", f"{path_of(PODS, namespace=self.namespace)}?dryRun=All", body)
        except ApiError:
            return None

    def await_scheduler(self, name: str) -> None:
        """Waits until admission gives a GPU pod that names no scheduler to this one."""

        def is_given() -> bool:
            trial = self.admitted(pod("trial", 1, schedulerName=KUBE))
            return trial is not None and trial["spec"]["schedulerName"] == name

        wait_until(is_given, f"new GPU pods of {self.namespace} to go to {name}")

    def pods(self, name: str) -> list[Json]:
        """The pods of a workload, or the pod of that name, as last seen."""
        pods = self._site.mirror.items(PODS, self.namespace)
        return [one for one in pods if one["metadata"]["labels"]["app"] == name]

    def until(self, name: str, *, running: int = 0, waiting: int = 0) -> list[Json]:
        """Waits until so many pods run, and so many have been told why they do not. Returns them in this order."""

        def found() -> list[Json] | None:
            pods = [one for one in self.pods(name) if "deletionTimestamp" not in one["metadata"]]
            runs, waits = [one for one in pods if one["status"]["phase"] == "Running"], list(filter(why_waiting, pods))
            return runs + waits if (len(runs), len(waits)) == (running, waiting) else None

        return self._site.mirror.until(
            found, f"{running} running and {waiting} waiting pods of {self.namespace}/{name}"
        )

    def await_reason(self, name: str, words: str) -> None:
        """Waits until a pod is told, in these words, why it waits."""
        self._site.mirror.until(
            lambda: any(words in why_waiting(one) for one in self.pods(name)), f"{name} to wait with {words!r}"
        )

    def told(self, reason: str) -> str:
        """Waits for an Event of that reason, and returns its message."""

        def messages() -> list[str]:
            return [
                one["message"] for one in self._site.mirror.items(EVENTS, self.namespace) if one["reason"] == reason
            ]

        return self._site.mirror.until(messages, f"an Event {reason} in {self.namespace}")[0]

    def lost(self) -> list[str]:
        """The workload's name for each pod that has been evicted or deleted so far."""
        self._site.mirror.catch_up(self.namespace)
        history = self._site.mirror.history(PODS, self.namespace)
        ended = (one for event, one in history if event == "DELETED" or "deletionTimestamp" in one["metadata"])
        return sorted({one["metadata"]["uid"]: one["metadata"]["labels"]["app"] for one in ended}.values())

    def await_charge(self, gpus: float) -> None:
        """Waits until the status of the team's Queue shows so many GPUs."""

        def charge() -> float | None:
            figures = self._site.api.get(OF_CLUSTER["Queue"], self.queue).get("status", {}).get("gpus")
            return float(figures.get("allocated", 0)) if figures else None

        try:
            wait_until(lambda: charge() == gpus, f"{self.queue} to be charged {gpus} GPUs")
        except TimeoutError as error:
            raise TimeoutError(f"{error}; it is charged {charge()}") from None

    def kinds_that_show(self, *words: str) -> dict[str, str]:
        """Lists all that the user may, and returns an object with one of the words for each kind that has any.

        Of pods and Events, each former state counts too, since a user who watches has seen it.
        """
        objects = [(path, one) for path in self._listable for one in self.api.request("GET", path)["items"]]
        objects += [
            (kind, one) for kind in (PODS, EVENTS) for _, one in self._site.mirror.history(kind, self.namespace)
        ]
        texts = ((path.rpartition("/")[2], json.dumps(one)) for path, one in objects)
        return {plural: text for plural, text in texts if any(word in text for word in words)}

    @cached_property
    def _listable(self) -> list[str]:
        return list(filter(self._may_list, self._collections()))

    def _collections(self) -> Iterator[str]:
        groups = self.api.request("GET", "/apis")["groups"]
        for version in ("v1", *(one["groupVersion"] for group in groups for one in group["versions"])):
            for kind in self.api.request("GET", path_of(f"{version}/").rstrip("/"))["resources"]:
                if "list" in kind["verbs"]:
                    yield path_of(f"{version}/{kind['name']}")
                    if kind["namespaced"]:
                        yield path_of(f"{version}/{kind['name']}", namespace=self.namespace)

    def _may_list(self, path: str) -> bool:
        try:
            self.api.request("GET", path)
        except ApiError as error:
            if error.code != HTTPStatus.FORBIDDEN:
                raise
            return False
        return True


def why_waiting(waiting: Json) -> str:
    """What a scheduler has told a pod that it has not bound."""
    conditions = waiting["status"].get("conditions", ())
    refusals = (one for one in conditions if (one["type"], one["status"]) == ("PodScheduled", "False"))
    return next((one["message"] for one in refusals), "")
