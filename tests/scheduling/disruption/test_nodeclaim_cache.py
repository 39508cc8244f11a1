"""What is kept between searches equals a fresh reading, and spares the nodes that have not changed."""

from random import Random

import pytest
from msgspec.structs import replace

from dra_cases.call_counts import calls_of
from dra_cases.fleet import BORN, DRIVER, NOW, Fleet, claim, pod
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cycle.nodes.disrupt import Disruptor, DisruptState
from dra_scheduling.cycle.reporter import SILENT
from dra_scheduling.cycle.timers import NO_DEADLINES
from dra_scheduling.disruption import DisruptionView, NodeActivity, WhatIfOptions, next_decision, next_steps
from dra_scheduling.disruption.candidates import survey
from dra_scheduling.disruption.methods import MOST_TOGETHER
from dra_scheduling.disruption.nodeclaim_cache import NodeClaimCache
from dra_scheduling.disruption.nodepool_budgets import tallies
from dra_scheduling.disruption.pool_excess import PoolExcess
from dra_scheduling.inventory.nominations import Nominee, with_nominees
from dra_scheduling.inventory.replacements import DISRUPTION, REPLACES
from dra_scheduling.model.crds.holds import MOVE, Hold
from dra_scheduling.model.crds.podgroups import POD_GROUP_ANNOTATION, PodGroup
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.nodeclaims.conditions import DISRUPTED_TAINT, DO_NOT_DISRUPT
from dra_scheduling.nodeclaims.decision_annotations import RETRY_AFTER, DecisionRecord
from dra_scheduling.provisioning.pending_changes import PendingChanges
from dra_scheduling.wire import key_of, read

NODES, PODS = "abcd", "pqrs"
OWNER = {"name": "o", "namespace": "default", "uid": "o"}


class Changes:
    """Changes one input of disruption at a time."""

    def __init__(self, seed):
        self.random, self.fleet, self.now = Random(seed), Fleet(), seconds_of(NOW)
        self.cluster, self.pick = self.fleet.cluster, self.random.choice
        for node, name in zip(NODES, PODS, strict=True):
            self.fleet.node(node, "gpu-4")
            self.fleet.pod(name, node, serves=True)

    def step(self):
        self.now += 10
        others = self.node, self.claim, self.around_pods, self.supply, self.decision, self.removal
        self.pick((self.pod, self.pod, self.nodeclaim, *others))()

    def mostly_plain(self, *others):
        return self.pick(({}, self.pick(others)))

    def pod(self):
        stays = {DO_NOT_DISRUPT: self.pick(("true", f"{self.now - seconds_of(BORN) + 25:.0f}s"))}
        more = self.mostly_plain({"notes": stays}, {"is_deleting": True}, {"phase": "Pending"}, {"phase": "Failed"})
        more = self.mostly_plain({"notes": {POD_GROUP_ANNOTATION: "o"}}, {"serves": False}) | more
        self.fleet.show(pod(self.pick(PODS), self.pick(("", *NODES)), **{"serves": True, **more}))

    def nodeclaim(self):
        name, other = self.random.sample(NODES, 2)
        record = DecisionRecord(reason="Empty", message="", since=NOW, node_claims=(f"claim-{other}",)).text
        notes = self.mostly_plain({DISRUPTION: record}, {REPLACES: record}, {RETRY_AFTER: time_of(self.now + 25)})
        lifetime = {"expireAfter": f"{self.now - seconds_of(BORN) + 50:.0f}s"}
        self.fleet.node(name, "gpu-4", notes=notes, **self.mostly_plain({"is_coming": True}, {"claim": lifetime}))

    def node(self):
        if state := self.cluster.nodes.get(self.pick(NODES)):
            meta = replace(state.node.metadata, annotations=self.mostly_plain({DO_NOT_DISRUPT: "true"}))
            spec = replace(state.node.spec, taints=self.pick(((), (DISRUPTED_TAINT,))))
            self.cluster.apply(replace(state.node, metadata=meta, spec=spec))

    def claim(self):
        name, users = self.pick(("gpu-0", "gpu-1")), self.random.sample(PODS, self.pick((0, 1, 1, 2)))
        self.fleet.show(claim(name, [DeviceID(DRIVER, self.pick(NODES), name)], users=users))

    def around_pods(self):
        status = {"disruptionsAllowed": self.pick((0, 1)), "desiredHealthy": self.pick((0, 0, 1))}
        kinds = (
            {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "spec": {"selector": {}}, "status": status},
            {"apiVersion": "apps/v1", "kind": "ReplicaSet", "spec": {"replicas": self.pick((1, 9))}},
            {
                "apiVersion": min(KIND_OF[PodGroup].api_versions),
                "kind": "PodGroup",
                "spec": {"minMember": self.pick((1, 2))},
            },
        )
        self.fleet.show(self.pick(kinds) | {"metadata": OWNER})

    def supply(self):
        self.fleet.kind("gpu-4", self.pick("345"), gpus=4)
        drifted = self.mostly_plain({"expireAfter": "9000h"})
        self.fleet.pool("pool", template=drifted, spec=self.mostly_plain({"limits": {"cpu": "20"}}))

    def decision(self):
        cluster, one, sort = self.cluster, read(pod(self.pick(PODS))), self.pick(("victim", "move", "nominee"))
        cluster.holds.end(*cluster.holds.of_kind(MOVE))
        for uid in list(cluster.placements.plans.victims):
            cluster.placements.plans.count_victim(uid, -1)
        if sort == "victim":
            cluster.placements.plans.count_victim(one.metadata.uid, 1)
        elif sort == "move":
            cluster.holds.put(Hold(kind=MOVE, id="gone", node=self.pick(NODES), pod=one))
        elif known := cluster.inventory.claims.get(f"claim-{self.pick(NODES)}"):
            cluster.apply(with_nominees(known, [Nominee.of(one)]))

    def removal(self):
        cluster = self.cluster
        books = cluster.inventory.claims, cluster.placements.pods, cluster.claims, cluster.budgets
        nodes = (state.node for state in cluster.nodes.values())
        gone = self.pick([*nodes, *(one for book in books for one in book.values())])
        cluster.remove(type(gone), key_of(gone))


def answers(view, now):
    options, told = WhatIfOptions(now=time_of(now)), []
    return (
        list(survey(view, now, NodeActivity())),
        tallies(view.cluster, view.cache),
        list(map(PoolExcess(view).includes, view.cluster.inventory.claims.values())),
        [view.cache.users.claims_of([f"uid-{name}"]) for name in PODS],
        next_steps(view, options),
        next_decision(view, options, tell=told.append),
        told,
    )


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", range(12))
def test_kept_readings_equal_fresh_ones_after_random_changes(seed):
    changes = Changes(seed)
    cluster, cache = changes.cluster, NodeClaimCache(changes.cluster, follows=True)
    for _ in range(80):
        view = DisruptionView(cluster, cache=cache)
        assert view.situation == PendingChanges.of(cluster)
        assert answers(view, changes.now) == answers(DisruptionView(cluster), changes.now)
        changes.step()


def scale(fleet, replicas=9):
    fleet.show({"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": OWNER, "spec": {"replicas": replicas}})


def evict_for_a_fault(fleet):
    fleet.cluster.faults.evicting.add(read(pod("q")).key)


@pytest.mark.parametrize("change", [scale, evict_for_a_fault])
def test_a_node_waits_for_its_service_although_no_pod_has_changed(change):
    fleet = Changes(0).fleet
    scale(fleet, len(PODS))
    cache = NodeClaimCache(fleet.cluster, follows=True)

    def serving():
        return next(survey(DisruptionView(fleet.cluster, cache=cache), seconds_of(NOW), NodeActivity())).serving

    assert not serving()
    change(fleet)
    assert "waiting for another replica" in serving()


def calls_after_one_change(nodes, pods):
    fleet, now = Fleet(), seconds_of(NOW)
    fleet.pool("pool", spec={"limits": {"cpu": "10000"}}, disruption={"budgets": [{"nodes": "1"}]})
    # The first nodes are tried together, which reads their services.
    for number in range(MOST_TOGETHER + nodes):
        fleet.node(f"n{number:03}", "gpu-4")
        for place in range(pods):
            fleet.pod(f"p{number}-{place}", f"n{number:03}", gpus=1, serves=number >= MOST_TOGETHER)
    for name in "ab":
        fleet.node(name, "gpu-4")
        fleet.pod(name, name)
    disruptor = Disruptor(fleet.cluster, 10.0, deadlines=NO_DEADLINES, reporter=SILENT, state=DisruptState(since=0.0))
    steps = []
    for minute in range(3):
        fleet.pod("b", "b", labels={"minute": str(minute)})
        calls = calls_of(lambda at=now + 60 * minute: steps.append(disruptor.steps(at, is_quiet=True)))
        disruptor.written(frozenset())
    assert [one.record.node_claims for one in steps[-1]] == [("claim-a",)]
    return calls


@pytest.mark.parametrize("pods", [1, 4])
def test_an_unchanged_node_costs_a_search_few_calls_whatever_runs_on_it(pods):
    assert (calls_after_one_change(50, pods) - calls_after_one_change(10, pods)) / 40 < 40
