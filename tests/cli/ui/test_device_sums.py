"""On random clusters, every table of devices adds up, and says what the cluster was built with."""

import html
import json
import random
import re
from collections import Counter
from typing import NamedTuple
from urllib.parse import urlencode

import pytest
from msgspec.structs import replace

from dra_builders import values as make
from dra_cases.command import as_list, dra
from dra_cases.web_sites import site_of_objects
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.holds import Beneficiary, Hold, HoldSet, HoldSetSpec
from dra_scheduling.model.crds.podgroups import QUEUE_LABEL
from dra_scheduling.model.crds.queues import Queue, QueueSpec
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.wire import read, write

pytestmark = pytest.mark.slow

DRIVER, PLUGIN = make.GPU_DRIVER, "nvidia.com/gpu"
FLAGS = ("--fault-conditions", "GpuMemWatch", "--fault-taints", "example.com/broken")
MODELS = ("Plain", "Shared", "Divided", "Plugin")
FAILURES = ("not ready", "unreachable", "condition", "fault taint")
MARKS = dict.fromkeys(FAILURES, 0.08) | dict.fromkeys(("cordon", "taint", "reserved"), 0.33)
TITLES = {"In use": "used", "USED": "used"}


class Gpu(NamedTuple):
    """A physical device, in the state that the manual gives it. Whether it is stranded is a guess of the product."""

    node: str
    model: str
    state: str
    namespace: str = ""
    queue: str = ""


class RandomCluster:
    """`objects` are manifests, and `gpus` what they hold."""

    def __init__(self, seed):
        self.chance, self.gpus = random.Random(seed), []
        queues = (Queue(ObjectMeta(name=name), QueueSpec()) for name in "ab")
        self.objects = list(map(write, (make.driver_class(), *queues)))
        for number in range(8):
            self._add_node(f"n{number}", self.chance.choice(MODELS))

    def _add_node(self, name, model):
        chance, count = self.chance, self.chance.randint(1, 4)
        marks = {one for one, odds in MARKS.items() if chance.random() < odds}
        self.objects.append(node_with(name, marks, {PLUGIN: str(count)} if model == "Plugin" else {}))
        if "reserved" in marks:
            hold = Hold(kind="move", id=name, node=name, beneficiary=Beneficiary("x", "j"), is_whole_node=True)
            self.objects.append(write(HoldSet(ObjectMeta(name=name), HoldSetSpec((hold,)))))
        devices, cards = [], []
        for number in range(count):
            uses = ["idle", "idle", "used", "used", "unhealthy"]
            use = chance.choice(uses if model == "Plugin" else [*uses, "tainted", "tainted in use", "tolerated"])
            owner = () if use in {"idle", "tainted"} else (chance.choice("xy"), chance.choice("ab"))
            self.gpus.append(Gpu(name, model, state_of(use, marks), *owner))
            devices += card(model, number, is_tainted=use in {"tainted", "tainted in use", "tolerated"})
            cards.append({"name": f"card-{number}", "counters": {"memory": {"value": "2"}}})
            if owner:
                self.objects += user(DeviceID(DRIVER, name, f"gpu-{number}"), model, use, *owner)
        contents = [{"devices": devices}, *([{"sharedCounters": cards}] if model == "Divided" else [])]
        pool = make.pool(name, slices=len(contents))
        for number, content in enumerate(contents if model != "Plugin" else ()):
            empty = write(make.resource_slice(f"{name}-{number}", pool=pool, node=name))
            self.objects.append(empty | {"spec": empty["spec"] | content})

    def expected(self, **filters):
        return Counter(one.state for one in self.gpus if all(getattr(one, key) == filters[key] for key in filters))


def state_of(use, marks):
    if not marks.isdisjoint(FAILURES) or use in {"unhealthy", "tainted in use"}:
        return "broken"
    if use != "idle":
        return "tainted" if use == "tainted" else "used"
    return "held" if "reserved" in marks else "cordoned" if "cordon" in marks else "free"


def node_with(name, marks, offered):
    node = write(make.node(name, labels={"nvidia.com/gpu.product": "Plugin"}, allocatable={"cpu": "8", **offered}))
    keys = {"unreachable": "node.kubernetes.io/unreachable", "fault taint": "example.com/broken", "taint": "spot"}
    taints = [{"key": keys[one], "effect": "NoSchedule"} for one in sorted(marks & keys.keys())]
    node["spec"] = {"taints": taints, "unschedulable": "cordon" in marks}
    node["status"]["conditions"] = [
        {"type": "Ready", "status": str("not ready" not in marks)},
        {"type": "GpuMemWatch", "status": str("condition" in marks)},
    ]
    return node


def card(model, number, *, is_tainted):
    taints = [{"key": "xid", "effect": "NoSchedule"}] if is_tainted else []
    device = {"name": f"gpu-{number}", "attributes": {"model": {"string": model}}, "taints": taints}
    if model == "Shared":
        return [device | {"allowMultipleAllocations": True, "capacity": {"memory": {"value": "4"}}}]
    if model != "Divided":
        return [device]

    def partition(name, size):
        drawn = [{"counterSet": f"card-{number}", "counters": {"memory": {"value": size}}}]
        return device | {"name": name, "consumesCounters": drawn}

    return [partition(f"gpu-{number}", "1"), partition(f"half-{number}", "1"), partition(f"whole-{number}", "2")]


def user(device, model, use, namespace, queue):
    name, is_plugin = f"{device.pool}-{device.device}", model == "Plugin"
    container = make.container(limits={PLUGIN: "1"} if is_plugin else {}, requests={"cpu": "3"})
    claims, labels = {} if is_plugin else {"gpu": name}, {QUEUE_LABEL: queue}
    pod = make.pod(name, container, namespace=namespace, claims=claims, node_name=device.pool, labels=labels)
    pod = replace(pod, status=replace(pod.status, phase="Running"))
    manifest = write(pod)
    if use == "unhealthy":
        health = [{"resourceID": name if is_plugin else str(device), "health": "Unhealthy"}]
        statuses = [{"name": PLUGIN if is_plugin else "claim:gpu", "resources": health}]
        manifest["status"]["containerStatuses"] = [{"name": "main", "allocatedResourcesStatus": statuses}]
    if is_plugin:
        return [manifest]
    claim = write(make.allocated(make.claim(name, make.request(), namespace=namespace), device, consumers=[pod]))
    (result,) = claim["status"]["allocation"]["devices"]["results"]
    if model == "Shared":
        result |= {"shareID": "00000000-0000-0000-0000-000000000001", "consumedCapacity": {"memory": "1"}}
    if use == "tolerated":
        result["tolerations"] = [{"key": "xid", "operator": "Exists"}]
    return [manifest, claim]


def states_in(cells):
    """The figures of a row by state, which must add up to its total."""
    figures = {TITLES.get(title, title.lower()): int(text) for title, text in cells if text.isdigit()}
    assert figures.pop("total") == sum(figures.values()), cells
    figures["free"] = figures.get("free", 0) + figures.pop("stranded", 0)
    return +Counter(figures)


def rows_of(page, card_id):
    section = page.partition(f'id="{card_id}"')[2].partition("</section>")[0]
    found = {}
    for key, row in re.findall(r'<tr data-key="([^"]*)"(.*?)</tr>', section, re.DOTALL):
        cells = re.findall(r'<td class="num[^"]*" data-label="([^"]*)">(.*?)</td>', row)
        figures = [(title, re.sub("<.*?>", "", text)) for title, text in cells]
        found[key.removeprefix(DRIVER).removeprefix(PLUGIN).strip()] = states_in(figures)
    return found


def by(field, cluster, filters):
    names = [filters[field]] if field in filters else {getattr(one, field) for one in cluster.gpus}
    return {name: found for name in names if (found := cluster.expected(**{**filters, field: name}))}


SEEDS = pytest.mark.parametrize("seed", range(25))


@pytest.mark.sampled(every=3)
@SEEDS
def test_the_pages_count_each_gpu_once_under_any_filter(seed):
    cluster = RandomCluster(seed)
    site = site_of_objects(map(read, cluster.objects), *FLAGS)
    namespace, queue, model = map(cluster.chance.choice, ("xy", "ab", MODELS))
    chosen = {"namespace": namespace, "queue": queue, "model": model}

    for filters in ({}, chosen, *({name: value} for name, value in chosen.items())):
        overview, devices, nodes = (site.get(f"/{one}?{urlencode(filters)}").html for one in ("", "devices", "nodes"))
        for page in (overview, devices):
            cards = {name: one for name, one in rows_of(page, "models").items() if "/" not in name}
            assert cards == by("model", cluster, filters)
        listed, whole = rows_of(nodes, "nodes"), cluster.expected(**filters)
        assert (listed.pop("all nodes", whole), listed) == (whole, by("node", cluster, filters))

        tiles = re.findall(r'href="(/devices\?[^"]*state=(\w+))">[\w ]+</a></dt><dd class="figure">(\d+)', overview)
        shown = Counter({state: int(count) for _, state, count in tiles})
        shown["free"] += shown.pop("stranded", 0)
        if filters.keys() <= {"model"}:
            assert +shown == whole
        assert (shown["used"], shown["broken"]) == (whole["used"], whole["broken"])
        for link, state, count in tiles:
            found = rows_of(site.get(html.unescape(link).replace("/devices", "/nodes")).html, "nodes")
            found.pop("all nodes", None)
            # The parts of a divided cell are not devices.
            if filters.get("model") in {"Plain", "Plugin"}:
                assert site.get(html.unescape(link)).html.count('tabindex="-1"><title>') == int(count)
            assert state in {"free", "stranded"} or sum(one[state] for one in found.values()) == int(count)


@pytest.mark.sampled(every=3)
@SEEDS
def test_the_command_counts_each_device_once(seed):
    cluster = RandomCluster(seed)

    def said(*words):
        return dra("devices", *words, *FLAGS, "-f", "-", text=as_list(cluster.objects)).out

    for field, more in (("model", ()), ("node", ()), ("model", ("-n", "x"))):
        lines = said("--by", field, *more, "-o", "table").rpartition("\n\n")[2].splitlines()
        head, *rows = map(str.split, lines)
        found = {row[0]: states_in(list(zip(head, row, strict=True))) for row in rows}
        # The command counts each partition.
        divided = {getattr(one, field) for one in cluster.gpus if one.model == "Divided"}
        for name in () if more else found.keys() - divided:
            assert found[name] == cluster.expected(**{field: name})
    for one in json.loads(said("--by", "node")):
        assert one["used"] + one["free"] + one["unavailable"] == one["total"]
        idle = one["held"] + one["tainted"] + one["cordoned"] + one["overlapped"] + one["broken"] - one["faulty"]
        assert idle == one["unavailable"]


def test_the_clusters_have_every_state_with_every_kind_of_device():
    found = {(one.model, one.state) for seed in SEEDS.args[1] for one in RandomCluster(seed).gpus}
    states = ("used", "free", "held", "tainted", "cordoned", "broken")

    assert {(model, state) for model in MODELS for state in states} - found == {("Plugin", "tainted")}
