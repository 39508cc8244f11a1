"""Among equal devices of a node a pod gets close ones, and that changes nothing else."""

import re
from collections.abc import Iterator
from itertools import combinations
from pathlib import Path
from random import Random

import pytest

from dra_builders import manifests
from dra_builders.ledgers import hold
from dra_cases.case_files import load_yaml
from dra_cases.command import as_list, dra
from dra_kube.api import Json
from dra_scheduling.allocation.allocator import allocate, fulfil
from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.claims.requests import parse_claim
from dra_scheduling.basics.close_attributes import DEFAULT_CLOSE, DEFAULT_CLOSE_TEXT, close_attributes_named
from dra_scheduling.cycle.events import LeadershipChanged, ObjectChanged
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.devices import NodePlace, PoolIndex
from dra_scheduling.devices.ledger import Ledger, Source
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.wire import read

pytestmark = pytest.mark.slow

CASES = load_yaml(Path(__file__).with_suffix(".yaml").with_stem("close_devices").read_text())
GPU, NIC, ROOT = "gpu.example.com", "dra.net", "resource.kubernetes.io/pcieRoot"
DRIVERS = {"g": GPU, "n": NIC}
CLASSES = [
    manifests.device_class(driver, f'device.driver == "{driver}"', extended=f"example.com/{name}")
    for name, driver in (("gpu", GPU), ("nic", NIC))
]


def device(name: str, word: str, *, is_shared: bool) -> Json:
    attributes: Json = {ROOT: word[0]} if word[0] != "-" else {}
    if numa := re.search(r"\d", word):
        names = ("resource.kubernetes.io/numaNode", "island") if name[0] == "g" else ("dra.net/numaNode",)
        attributes |= dict.fromkeys(names, int(numa[0]))
    return manifests.device(name, odd=int(name[1:]) % 2 == 1, **attributes) | {
        "capacity": {"memory": {"value": "16" if "+" in word else "8"}},
        "allowMultipleAllocations": is_shared,
        "taints": [{"key": "example.com/broken", "effect": "NoSchedule"}] if "!" in word else [],
    }


def slices(case: Json, node: str) -> Iterator[Json]:
    for letter, words in (("g", case["gpus"].split()), ("n", case.get("nics", "").split())):
        is_shared = letter == "g" and case.get("shared", False)
        devices = [device(f"{letter}{number}", word, is_shared=is_shared) for number, word in enumerate(words)]
        yield manifests.resource_slice(
            f"{node}-{letter}", driver=DRIVERS[letter], pool=manifests.pool(node), devices=devices, nodeName=node
        )


def taken(case: Json) -> list[str]:
    words = (("g", case["gpus"]), ("n", case.get("nics", "")))
    return [f"{letter}{number}" for letter, text in words for number, word in enumerate(text.split()) if "x" in word]


def node_with_claims(case: Json, node: str = "n1") -> Iterator[Json]:
    yield manifests.node(node)
    yield from slices(case, node)
    for name in taken(case):
        result = manifests.result("r", driver=DRIVERS[name[0]], pool_name=node, device_name=name)
        status = {"allocation": manifests.allocation(node, result)}
        yield manifests.claim(f"{node}-{name}", manifests.request("r", DRIVERS[name[0]])) | {"status": status}


def request(name: str, word: str) -> Json:
    """Beyond the words of the cases, `?` selects odd devices and `|` separates alternatives."""
    if "|" in word:
        choices = [{"name": f"s{n}", **request("", one)["exactly"]} for n, one in enumerate(word.split("|"))]
        return {"name": name, "firstAvailable": choices}
    driver, share = DRIVERS[word[1]], word.partition("/")[2]
    selectors = [f'device.attributes["{driver}"].odd'] if "?" in word else []
    capacity = {"capacity": {"requests": {"memory": share}}} if share else {}
    return manifests.request(name, driver, *selectors, count=int(word[0]), **capacity)


def claim(name: str, words: list[str]) -> Json:
    requests = [request(f"r{number}", word) for number, word in enumerate(words) if word != "="]
    return manifests.claim(name, *requests, constraints=[{"matchAttribute": ROOT}] if "=" in words else [])


def pods(case: Json) -> Iterator[Json]:
    if case.get("gang"):
        spec = {"minMember": len(case["pods"])}
        yield {
            "apiVersion": "scheduling.run.ai/v2alpha2",
            "kind": "PodGroup",
            "metadata": {"name": "gang"},
            "spec": spec,
        }
    for number, wish in enumerate(case["pods"]):
        limits = {f"example.com/{name}": count for name, count in wish.items()} if isinstance(wish, dict) else {}
        claims = [] if limits else [claim(f"p{number}-{index}", words) for index, words in enumerate(wish)]
        names = [one["metadata"]["name"] for one in claims] + ([f"n1-{case['has']}"] if "has" in case else [])
        pod = manifests.pod(f"p{number}", *(manifests.from_claim(name, name) for name in names), limits=limits)
        pod["metadata"]["annotations"] = {"pod-group-name": "gang"} if case.get("gang") else {}
        yield from (*claims, pod)


def placed(objects: list[Json], close: str) -> list[dict[tuple[int, str], list[str]]]:
    """Return the devices of each placed pod, by claim and request."""
    scheduler = Scheduler(SchedulerSettings(close_attributes=close_attributes_named(close)))
    for one in (*CLASSES, *objects):
        more = {"namespace": "default"} if one["kind"] in {"Pod", "PodGroup", "ResourceClaim"} else {}
        metadata = one["metadata"] | more | {"uid": one["metadata"]["name"]}
        scheduler.observe(ObjectChanged(read(one | {"metadata": metadata})), 0)
    scheduler.observe(LeadershipChanged(is_leading=True), 0)
    found = []
    for assignment in sorted(scheduler.decide(0).assignments, key=lambda one: one.pod.key):
        found.append({})
        for number, one in enumerate(filter(None, (*assignment.claims, assignment.extended))):
            for result in one.allocation.devices.results:
                name = result.device if result.pool == "n1" else f"{result.pool}/{result.device}"
                found[-1].setdefault((number, result.request), []).append(name)
    return found


@pytest.mark.parametrize(("flags", "devices"), [((), "g2,g3"), (("--close-attributes", "none"), "g1,g2")])
def test_the_command_has_the_setting_as_a_flag(flags: tuple[str, ...], devices: str) -> None:
    case = CASES["a pair is taken from one root"]

    ended = dra("simulate", "-", "-o", "table", *flags, text=as_list([*CLASSES, *node_with_claims(case), *pods(case)]))

    assert f"/n1/{devices}" in ended.out


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_pods_get_the_devices_that_the_case_says(case: Json) -> None:
    found = placed([*node_with_claims(case), *pods(case)], case.get("close", DEFAULT_CLOSE_TEXT))
    given = [[" ".join(devices) for devices in pod.values()] for pod in found]

    if "sorted" in case:
        assert sorted(devices for pod in given for devices in pod) == case["sorted"]
    else:
        assert given == case["get"]


def random_node(dice: Random, *, marks: str = "") -> Json:
    def words(count: int) -> str:
        roots = (dice.randrange(4) for _ in range(count))
        return " ".join(f"{'abcd'[root]}{root // 2}{dice.choice([*marks, 'x', '', '', '', ''])}" for root in roots)

    return {"gpus": words(dice.randint(5, 8)), "nics": words(dice.randint(2, 4))}


def random_pod(dice: Random) -> list[list[str]] | Json:
    if dice.random() < 0.15:
        return {"gpu": dice.randint(1, 3)}
    words = ["1g", "1g", "2g", "2g", "1n", "1g?", "2g|1g", "2g?|1g|1n", "1g/4"]
    return [
        dice.choices(words, k=dice.choice([1, 1, 2])) + ["="] * (dice.random() < 0.2)
        for _ in range(dice.choice([1, 1, 2]))
    ]


def test_the_preference_changes_neither_whether_a_pod_or_gang_fits_nor_its_alternatives() -> None:
    ends = {"unplaced": 0, "other devices": 0}
    for seed in range(50):
        dice = Random(seed)
        members, is_shared = dice.choice([1, 2, 3, 4]), dice.random() < 0.2
        objects = list(pods({"gang": members > 1, "pods": [random_pod(dice) for _ in range(members)]}))
        for number in range(dice.randint(1, 2)):
            objects += node_with_claims(random_node(dice, marks="!+") | {"shared": is_shared}, f"n{number + 1}")

        first, close = placed(objects, "none"), placed(objects, DEFAULT_CLOSE_TEXT)

        assert [list(pod) for pod in close] == [list(pod) for pod in first], seed
        given = [name for pod in close for devices in pod.values() for name in devices]
        assert is_shared or len(given) == len(set(given)), seed
        ends["unplaced"] += not close
        ends["other devices"] += close != first
    assert min(ends.values()) >= 8, ends


class CoolingDown(set[DeviceID]):
    def start(self, device: DeviceID) -> None:
        self.add(device)


def indexed(nodes: dict[str, Json], cooling: tuple[str, ...] = ()) -> tuple[PoolIndex, Ledger]:
    index = PoolIndex(close_attributes=DEFAULT_CLOSE)
    ledger = Ledger(CoolingDown(DeviceID(GPU, "n1", name) for name in cooling))
    for node, case in nodes.items():
        for piece in slices(case, node):
            index.apply(read(piece))
        hold(ledger, Source("claim", node), node, [DeviceID(DRIVERS[name[0]], node, name) for name in taken(case)])
    return index, ledger


def query_of(*words: str) -> ClaimQuery:
    classes = {one["metadata"]["name"]: read(one) for one in CLASSES}
    return ClaimQuery([parse_claim("c", read(claim("c", list(words))).spec, classes)])


def devices_on(node: str, query: ClaimQuery, index: PoolIndex, ledger: Ledger) -> list[str]:
    found = fulfil(query, NodePlace(node, {}), index, ledger)
    return [one.device for each in getattr(found, "allocations", ()) for one in each.devices.results]


@pytest.mark.parametrize("words", [("1g",), ("2g",), ("2g", "1n"), ("1g", "1n", "="), ("2g?|1g",)])
def test_nodes_that_share_an_answer_each_get_their_own_closest_devices(words: tuple[str, ...]) -> None:
    dice = Random(0)
    # Few patterns of roots, so that nodes differ only in what is taken, or only in their roots.
    roots = ["a0 a0 b0 b0 c1 c1", "a0 b0 a0 b0 c1 c1", "c1 a0 a0 b0 b0 c1"]
    gpus = (" ".join(word + "x" * (dice.random() < 0.25) for word in dice.choice(roots).split()) for _ in range(80))
    nodes = {f"n{n}": {"gpus": one, "nics": dice.choice(["a0 c1", "a0x c1", "c1 b0"])} for n, one in enumerate(gpus)}
    (index, ledger), query = indexed(nodes), query_of(*words)

    for node, case in nodes.items():
        fresh = allocate(query.claims, NodePlace(node, {}), *indexed({node: case}))
        expected = [one.device for each in getattr(fresh, "allocations", ()) for one in each.devices.results]
        assert devices_on(node, query, index, ledger) == expected, case
    assert len(query.preferred) < len(nodes)


def test_no_other_choice_spans_fewer_numa_nodes_or_fits_one_root_when_this_one_does_not() -> None:
    def span(words: tuple[str, ...]) -> tuple[bool, int]:
        return len({word[0] for word in words}) > 1, len({word[1] for word in words})

    for seed in range(200):
        dice = Random(seed)
        case, count = random_node(dice), dice.randint(2, 5)
        words = case["gpus"].split()
        others = list(combinations([word for word in words if "x" not in word], count))

        given = tuple(words[int(name[1:])] for name in devices_on("n1", query_of(f"{count}g"), *indexed({"n1": case})))

        assert span(given) == min(map(span, others)) if others else not given, seed


@pytest.mark.parametrize(
    ("gpus", "word", "cooling", "expected"),
    [
        pytest.param("a a b b", "2g", ("g0",), ["g2", "g3"], id="another pair"),
        pytest.param("a a b", "2g", ("g0",), ["g0", "g1"], id="the only pair all the same"),
        pytest.param("ax a b b", "1g", ("g1",), ["g2"], id="a single device breaks a pair instead"),
    ],
)
def test_devices_in_cool_down_are_avoided_unless_the_pod_would_be_split(
    gpus: str, word: str, cooling: tuple[str, ...], expected: list[str]
) -> None:
    assert devices_on("n1", query_of(word), *indexed({"n1": {"gpus": gpus}}, cooling)) == expected


def test_a_slice_that_is_published_anew_is_read_anew() -> None:
    (index, ledger), query = indexed({"n1": {"gpus": "a a b"}}), query_of("2g")
    assert devices_on("n1", query, index, ledger) == ["g0", "g1"]

    index.apply(read(next(slices({"gpus": "a b b"}, "n1"))))

    assert devices_on("n1", query, index, ledger) == ["g1", "g2"]


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("pcieRoot", "got 'pcieRoot'"),
        ("a.io/x=", "got ''"),
        ("a.io/x,a.io/x", "twice"),
        ("a/a,a/b,a/c,a/d,a/e", "at most 4"),
    ],
)
def test_a_malformed_list_is_refused(text: str, error: str) -> None:
    ended = dra("simulate", "--example", "--close-attributes", text)

    assert ended.code == 2
    assert error in ended.err
