"""Three teams, each with a namespace and a queue, whose workloads get in each other's way."""

import asyncio
from itertools import count

from dra_apiserver.statuses import StatusError
from dra_histories.checker.events import NodeSet
from dra_histories.manifests import GPU, RESOURCES, claim_spec, node_objects, reference
from dra_soak.claim_controller import ClaimController
from dra_soak.kubelet import started
from dra_soak.stored import Stored
from dra_soak.story_site import StorySite
from dra_soak.teams.foreign_names import ForeignNames

QUEUES = {"kiwi": "first", "mango": "second", "quince": "third"}
"""By the word that a team has in all its names, its queue."""
LONG = "-with-a-name-that-a-message-has-to-shorten"
NAMESPACES = {"kiwi": "kiwi-lab", "mango": "mango-lab", "quince": f"quince-lab{LONG}"}
HOST, GANG = "kubernetes.io/hostname", "kai.scheduler/batch-min-member"
TRAITS = ("plain", "plain", "gang", "gang", "claim", "apart", "port", "budget", "bare", "guarded", "stranger")


class TeamSite(StorySite):
    """It plays kubelets and the Job controller. The node `plugin` has a device plugin, and the others have slices."""

    def __init__(self, seed: int = 0, nodes: tuple[str, ...] = ("n1", "n2", "plugin"), **environment: str) -> None:
        super().__init__(seed)
        self.stored = Stored(self.server, self.loop.wall_time)
        self.names = ForeignNames(self.server, {namespace: word for word, namespace in NAMESPACES.items()})
        ClaimController(self.stored, lambda *call: self.loop.call_later(0.01, *call))
        self._numbers, self._ending = count(), set()
        for name in nodes:
            for one in node_objects(NodeSet(name=name, gpus=4, rack=0, has_dra=name != "plugin")):
                self.server.put(one)
        for word, queue in QUEUES.items():
            meta = {"name": NAMESPACES[word], "labels": {"dra-scheduler.dev/queue": queue}}
            self.stored.create({"apiVersion": "v1", "kind": "Namespace", "metadata": meta})
            spec = {"resources": {"gpu": {"quota": 4, "limit": -1, "overQuotaWeight": 1}}}
            self.stored.create(
                {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": queue}, "spec": spec}
            )
            self._create(word, RESOURCES, "ResourceClaimTemplate", f"{word}-gpu", {"spec": claim_spec(2)})
        self.replica = self.new_replica("only", environment)
        self._guard_pods()

    def set_quotas(self, **gpus: int) -> None:
        for word, quota in gpus.items():
            self.stored.patch(
                self.stored.get("Queue", "", QUEUES[word]), {"spec": {"resources": {"gpu": {"quota": quota}}}}
            )

    async def start(self) -> None:
        self.replica.start()
        await asyncio.sleep(1)

    async def pass_time(self, seconds: int) -> None:
        """Start the bound pods, end the deleted ones, and replace those of Jobs."""
        for _ in range(seconds // 5):
            for pod in list(self.stored.running_pods()):
                if pod["metadata"]["uid"] in self._ending:
                    self.stored.delete(pod, 0)
                elif "deletionTimestamp" in pod["metadata"]:
                    self._ending.add(pod["metadata"]["uid"])
                elif pod["status"].get("phase") != "Running":
                    self.stored.report(pod, started(pod, self.stored.timestamp()))
            for job in list(self.stored.of("Job").values()):
                self._complete(job)
            await asyncio.sleep(5)

    async def play(self, steps: int) -> None:
        """Let the teams submit and delete at random, and at times restart the operator."""
        for _ in range(steps):
            running, jobs, roll = (
                list(self.stored.running_pods()),
                list(self.stored.of("Job").values()),
                self.dice.random(),
            )
            if roll < 0.1 and running:
                self.stored.delete(self.dice.choice(running), 0)
            elif roll < 0.3 and jobs:
                self.stored.delete(self.dice.choice(jobs))
            elif roll < 0.35:
                self.replica.kill()
                await self.start()
            else:
                self.submit(self.dice.choice(list(QUEUES)), self.dice.choice(TRAITS), self.dice.choice((1, 2, 4, 4)))
            await self.pass_time(self.dice.choice((5, 15, 30)))

    def submit(self, word: str, trait: str, gpus: int, pods: int = 1) -> dict:
        """Create a team's workload with one of the `TRAITS`."""
        name = f"{word}-{trait}-{next(self._numbers)}{LONG * (word == 'quince')}"
        labels, container = {"app": name.removesuffix(LONG), "team": word}, {"name": "main", "image": "x"}
        container["resources"] = {"limits": {GPU: str(gpus)}}
        spec = {"schedulerName": "dra-scheduler", "restartPolicy": "Never", "containers": [container]}
        if trait == "claim":
            spec["resourceClaims"] = [{"name": "gpu", "resourceClaimTemplateName": f"{word}-gpu"}]
            container["resources"] = {"claims": [{"name": "gpu"}]}
        elif trait == "apart":
            others = {"matchExpressions": [{"key": "team", "operator": "NotIn", "values": [word]}]}
            term = {"topologyKey": HOST, "labelSelector": others, "namespaceSelector": {}}
            spec["affinity"] = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
        elif trait == "port":
            container["ports"] = [{"containerPort": 80, "hostPort": 80}]
        elif trait == "budget":
            budget = {"minAvailable": 1, "selector": {"matchLabels": labels}}
            self._create(word, "policy/v1", "PodDisruptionBudget", name, budget)
        elif trait == "stranger":
            spec |= {"schedulerName": "default-scheduler", "nodeName": "plugin"}
        if trait in {"bare", "stranger"}:
            return self._create(word, "v1", "Pod", name, spec, labels=labels)
        size = 2 if trait == "gang" else pods
        job = {"parallelism": size, "template": {"metadata": {"labels": labels}, "spec": spec}}
        return self._create(
            word, "batch/v1", "Job", name[:57].rstrip("-"), job, annotations={GANG: "2"} if trait == "gang" else {}
        )

    def pods_of(self, job: dict) -> list[dict]:
        return [
            pod
            for pod in self.stored.of("Pod").values()
            if reference(job) in pod["metadata"].get("ownerReferences", ())
        ]

    def _create(self, word: str, api_version: str, kind: str, name: str, spec: dict, **meta: object) -> dict:
        metadata = {"name": name, "namespace": NAMESPACES[word], **meta}
        return self.stored.create({"apiVersion": api_version, "kind": kind, "metadata": metadata, "spec": spec})

    def _complete(self, job: dict) -> None:
        template = job["spec"]["template"]
        labels = template["metadata"]["labels"]
        for _ in range(job["spec"]["parallelism"] - len(self.pods_of(job))):
            name = f"{job['metadata']['name']}-{next(self._numbers)}"
            self._create(
                labels["team"], "v1", "Pod", name, template["spec"], labels=labels, ownerReferences=[reference(job)]
            )

    def _guard_pods(self) -> None:
        """Play a webhook that denies the eviction of some pods, and names them in its own way."""
        write = self.server._write  # noqa: SLF001  the server has no admission

        def guarded(method: str, path: str, *rest: object) -> object:
            if "-guarded-" in path and "/eviction" in path:
                _, _, _, _, namespace, _, name, _ = path.split("/")
                raise StatusError(
                    403, "Forbidden", f'pods "{name}" is forbidden (by a policy of {namespace}); ask them'
                )
            return write(method, path, *rest)

        self.server._write = guarded  # noqa: SLF001  as above
