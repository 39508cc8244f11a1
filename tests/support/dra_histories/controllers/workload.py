"""What all controllers share: the pod template, the budget, and a sync that follows each change of a pod."""

from itertools import count
from math import inf

from dra_histories.checker import events as ev
from dra_histories.controllers.kueue import Admissions
from dra_histories.manifests import (
    FRACTION,
    GPU,
    NAMESPACE,
    RACK,
    RESOURCES,
    VALUES,
    claim_spec,
    manifest,
    on_model,
    reference,
)
from dra_histories.plans import ANNOTATION, GUEST, INFERENCE, KUBERNETES, KUEUE, RIVAL, TRAIN, Wish
from dra_histories.world import LivePod, World
from dra_scheduling.model.ids import ObjectKey

RUN_TIME = "dra-scheduler.dev/expected-run-time"
SERVICES = {"Deployment", "StatefulSet", "LWS", "RayService", "Notebook", "KServe", "Knative"}
GANGS = {"LWS", "Ray", "RayJob", "RayService", "MPI", "JobSet", "KServe"}
BARE = {"Pod", "System", "Notebook", "Group"}
SEMI = "semi-preemptible"


class Workload:
    """A kind implements `sync`, which brings its objects and pods up to `wish`."""

    first_gang = ""

    def __init__(self, world: World, wish: Wish) -> None:
        self.world, self.wish, self.name = world, wish, wish.name
        self.namespace = "kube-system" if wish.kind == "System" else NAMESPACE
        self.has_ended = self._is_due = False
        self.serial, self.finished_at = count(), -inf
        self._needs: dict[str, ev.Needs] = {}
        self.is_exclusive = wish.in_one_rack and wish.kind == "LWS"
        self.kueue = Admissions(self) if wish.source == KUEUE else None
        is_endless = wish.serves_label == "true" if wish.serves_label else wish.kind in SERVICES
        self.serves = is_endless and wish.source != GUEST and VALUES[wish.priority] >= 0
        self.revision, self._broken = 0, set[int]()
        self.is_rolling = False
        is_guest = wish.source == GUEST
        terms = (
            "" if self.kueue else GUEST if is_guest and wish.queue else wish.queue,
            VALUES[wish.priority or self._default_class()],
            wish.kind == "System",
            wish.budget,
        )
        terms += wish.has_claims, wish.in_one_rack, wish.kind == "LWS", wish.is_mig, wish.declared
        terms += (
            is_endless,
            bool(wish.every),
            wish.gpus if wish.kind == "Spark" else 0,
        )
        is_never_stale = bool(self.kueue) or wish.is_never_stale or wish.kind == "RayService"
        world.note(
            ev.Submitted(
                self.name,
                *terms,
                is_kueues=bool(self.kueue),
                is_never_stale=is_never_stale,
                is_guest=is_guest,
                is_rivals=wish.source == RIVAL,
                model=wish.model,
                cpus=wish.cpus,
                memory=wish.memory,
                is_bare=wish.kind in BARE,
                user=wish.user,
                is_pinned=wish.is_pinned,
                is_notebook=wish.kind == "Notebook",
                is_ordered=wish.kind == "StatefulSet" and wish.is_staged,
                serves=self.serves,
                never_ends=wish.kind in SERVICES - GANGS,
                names_priority=bool(wish.priority),
                is_semi=wish.is_semi and wish.source not in {KUEUE, GUEST},
                may_evict=wish.may_evict,
                comes_back=wish.kind in {"Deployment", "StatefulSet", "Knative"}
                or (wish.kind == "Job" and (wish.ignores_disruptions or wish.is_sweep)),
                grace=wish.linger + 10,
                first_gang=self.first_gang,
                has_submitter=wish.kind == "RayJob",
                keeps_place=wish.kind in {"Job", "Gang"} and not (wish.further_completions or is_guest),
            )
        )
        self._working: LivePod | None = None
        self._places = iter(wish.places)
        for gpus in sorted({wish.gpus, wish.head_gpus} - {0}) if wish.has_claims else ():
            spec = {"spec": claim_spec(gpus, is_mig=wish.is_mig, model=wish.model)}
            self.save(RESOURCES, "ResourceClaimTemplate", f"{self.name}-{gpus}", spec=spec)

    @property
    def pods(self) -> list[LivePod]:
        """Its pods that have not finished, the oldest first."""
        return [one for one in self.world.pods.values() if one.owner is self]

    @property
    def is_stopped(self) -> bool:
        return self.has_ended or bool(self.kueue and self.kueue.is_taken_back)

    @property
    def named_queue(self) -> str:
        """The queue that its objects name. A pod that named one would be no guest."""
        wish = self.wish
        return (
            "" if wish.source == GUEST or wish.queue == ev.DEFAULT_QUEUE or wish.is_queued_by_namespace else wish.queue
        )

    @property
    def top_labels(self) -> dict[str, str]:
        """The labels of the object that its user has written."""
        wish = self.wish
        labels = {"kai.scheduler/queue": self.named_queue, "kai.scheduler/preemptibility": SEMI * wish.is_semi}
        labels["dra-scheduler.dev/serves"] = wish.serves_label
        labels["user"], labels["project"] = wish.user, wish.project
        return {name: value for name, value in labels.items() if value}

    @property
    def strategy(self) -> dict[str, int]:
        terms = {"maxSurge": self.wish.surge, "maxUnavailable": self.wish.unavailable}
        return terms if any(terms.values()) else {}

    def roll(self, *, is_broken: bool) -> None:
        """Change its template. The pods of a broken one never get ready."""
        if self.strategy:
            self.revision += 1
            self._broken |= {self.revision} if is_broken else set()
            self.note_rollout()

    def note_rollout(self) -> None:
        wish, self.is_rolling = self.wish, True
        self.world.note(ev.Rolls(self.name, self.revision, wish.gpus * wish.size * wish.copies))

    def end_rollout(self) -> None:
        if self.is_rolling:
            self.is_rolling = False
            self.world.note(ev.Rolled(self.name))

    def take_back(self) -> None:
        """Let Kueue evict it. No pod is created until it is admitted again."""
        self.kueue.set_taken_back(is_taken_back=True)
        for pod in self.pods:
            self.world.delete(pod)

    def sync(self) -> None:
        raise NotImplementedError

    def scale(self, size: int) -> None:
        self.wish = self.wish._replace(size=size, surplus=min(self.wish.surplus, size - 1))

    def crash(self, pod: LivePod) -> None:
        """Let the pod's container fail."""
        self.world.end(pod, "Failed")

    def finish(self) -> None:
        """Let the work be done, if it is of a kind that ends and has begun."""

    def end(self, *, has_failed: bool = False) -> None:
        self.has_ended = True
        self.world.note(ev.Ended(self.name, has_failed))
        for pod in self.pods:
            self.world.delete(pod)

    def wake(self) -> None:
        if self.wish.budget:
            # The Eviction API itself would break a budget whose status lags.
            self.world.after(0, self._sync_budget)
        if not self._is_due:
            self._is_due = True
            self.world.after(self.wish.lag, self._run)

    def needs(self, gang: str, minimum: dict[str, int], later: dict[str, int] | None = None, admitted=None) -> None:
        """Tell the history what a gang is of no use without. This is the model's own knowledge, not the grouper's."""
        needs = ev.Needs(gang, minimum, later or {})
        if self._needs.get(gang) != needs:
            self._needs[gang] = needs
            self.world.note(needs)
            if self.kueue:
                self.kueue.admit(gang, admitted or minimum)

    def save(self, api_version: str, kind: str, name: str, owner=None, metadata=None, **fields) -> dict:
        meta = {"namespace": self.namespace, **(metadata or {})}
        if owner is not None:
            meta["ownerReferences"] = [reference(owner)]
        elif self.top_labels:
            meta["labels"] = self.top_labels
        is_in_group = self.wish.source in {KUEUE, KUBERNETES} and self.wish.kind == "Gang"
        if owner is None and self.wish.in_one_rack and not (self.is_exclusive or is_in_group):
            meta["annotations"] = meta.get("annotations", {}) | {"kai.scheduler/topology-required-placement": RACK}
        return self.world.save(manifest(api_version, kind, name, meta, **fields))

    def save_pod_group(self, minimum: int) -> None:
        wish = self.wish
        spec = {"minMember": minimum, "queue": self.named_queue, "priorityClassName": wish.priority}
        spec |= {"topologyConstraint": {"requiredTopologyLevel": RACK}} if wish.in_one_rack else {}
        spec |= {"preemptibility": SEMI} if wish.is_semi else {}
        self.save("scheduling.run.ai/v2alpha2", "PodGroup", self.name, spec=spec)

    def template(self, gpus: int, restart_policy: str = "Always", labels=None, annotations=None) -> dict:
        wish, limits = self.wish, {"cpu": str(self.wish.cpus or "100m")}
        limits |= {"memory": f"{wish.memory}Gi"} if wish.memory else {}
        spec = {
            "schedulerName": RIVAL if wish.source == RIVAL else "dra-scheduler",
            "priorityClassName": wish.priority,
            "restartPolicy": restart_policy,
            "terminationGracePeriodSeconds": wish.linger + 10,
            "containers": [{"name": "main", "image": "app", "resources": {"limits": limits, "requests": limits}}],
        }
        spec |= {} if wish.may_evict else {"preemptionPolicy": "Never"}
        spec |= on_model(wish.model) if wish.model and not wish.has_claims else {}
        if wish.share_by == ANNOTATION:
            annotations = (annotations or {}) | {FRACTION: str(gpus)}
        elif gpus and wish.has_claims:
            spec["resourceClaims"] = [{"name": "gpu", "resourceClaimTemplateName": f"{self.name}-{gpus}"}]
        elif gpus:
            limits[GPU] = str(gpus)
        declared = {RUN_TIME: f"{wish.declared}s"} if wish.declared else {}
        declared |= {"kai.scheduler/safe-to-disrupt": "false"} if wish.is_pinned else {}
        declared |= {"dra-scheduler.dev/guest": "true"} if wish.source == GUEST else {}
        meta = {"labels": {"app": self.name, **(labels or {})}, "annotations": (annotations or {}) | declared}
        return {"metadata": meta, "spec": spec}

    def create(self, made: ev.Created, template: dict, owner: dict | None, index: int = 0) -> tuple[LivePod, dict]:
        meta = {**template["metadata"], "namespace": self.namespace}
        meta["ownerReferences"] = [reference(owner)] if owner else []
        meta = self.kueue.marked(made, meta) if self.kueue else meta
        spec = {**template["spec"], "priority": VALUES[self.wish.priority]}
        if self.wish.is_queued_by_namespace:
            # The pod is stored under any label, and waits when that is corrected.
            self.world.after(0, lambda: self.world.label_namespace(self.wish.queue))
        made = made._replace(is_broken=made.revision in self._broken)
        pod = LivePod(made, self, ObjectKey(self.namespace, made.pod), index)
        return pod, self.world.create(pod, manifest("v1", "Pod", made.pod, meta, spec=spec), next(self._places, None))

    def _default_class(self) -> str:
        wish = self.wish
        name = INFERENCE if wish.kind in {"Deployment", "KServe", "Knative"} else TRAIN
        applies = (wish.queue or wish.kind in GANGS) and wish.source not in {KUEUE, KUBERNETES, GUEST, RIVAL}
        return name if applies and name in self.world.optional_classes else ""

    def _run(self) -> None:
        self._is_due = False
        if not self.is_stopped:
            self.sync()
            self._follow_work()

    def worker(self) -> LivePod | None:
        """Return the pod whose run time counts, while the work goes on."""
        pods = self.pods
        return pods[0] if pods and all(one.is_ready for one in pods) else None

    def _follow_work(self) -> None:
        if self.wish.run_time and (pod := self.worker()) is not self._working:
            self._working = pod
            self.world.after(self.wish.run_time, lambda: self._work_is_done(pod))

    def _work_is_done(self, pod: LivePod | None) -> None:
        if pod is not None and pod is self.worker() and not self.has_ended:
            self.world.note(ev.Acted("finish", self.name))
            self.finished_at = self.world.now
            self.finish()
            self.wake()

    def _sync_budget(self) -> None:
        wanted = self.wish.budget
        healthy = sum(one.is_ready for one in self.pods)
        spec = {"minAvailable": wanted, "selector": {"matchLabels": {"app": self.name}}}
        status = {"currentHealthy": healthy, "desiredHealthy": wanted, "expectedPods": len(self.pods)}
        status |= {"disruptionsAllowed": max(healthy - wanted, 0), "observedGeneration": 1}
        self.save("policy/v1", "PodDisruptionBudget", self.name, spec=spec, status=status)
