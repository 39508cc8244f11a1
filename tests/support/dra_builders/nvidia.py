"""Nodes with eight H100s, in the shapes that NVIDIA's DRA driver publishes: with dynamic MIG, or shared by memory."""

import random
import uuid
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from dra_builders import manifests
from dra_builders.gpu_worlds import GPU_CLASS, GPU_NAME
from dra_builders.shorthand import Json, merged

DRIVER, MIG_CLASS = "gpu.nvidia.com", "mig.nvidia.com"
CARDS = 8
SHARED_MEMORY = "81559Mi"


class Profile(NamedTuple):
    """A size of partition. It takes `width` of a card's eight slices of memory, from one of the `starts` on."""

    name: str
    number: int
    starts: range
    width: int
    mebibytes: int
    multiprocessors: int
    engines: int
    optical_flow: int = 0

    @property
    def capacity(self) -> Json:
        """What such a partition has."""
        return {
            "copyEngines": self.engines,
            "decoders": min(self.engines, 7),
            "encoders": 0,
            "jpegEngines": min(self.engines, 7),
            "memory": f"{self.mebibytes}Mi",
            "multiprocessors": self.multiprocessors,
            "ofaEngines": self.optical_flow,
        }

    def counters(self, start: int) -> Json:
        """Return what it draws from its card."""
        drawn = {name.replace("Engines", "-engines"): amount for name, amount in self.capacity.items()}
        return _values(drawn | {f"memory-slice-{start + step}": 1 for step in range(self.width)})

    def device_name(self, card: int, start: int) -> str:
        """Return the name of such a partition."""
        return f"gpu-{card}-mig-{self.name.replace('.', '').replace('+', '-')}-{self.number}-{start}"


PROFILES = {
    one.name: one
    for one in (
        Profile("1g.10gb", 19, range(7), 1, 9984, 16, 1),
        Profile("1g.10gb+me", 20, range(7), 1, 9984, 16, 1, optical_flow=1),
        Profile("1g.20gb", 15, range(0, 8, 2), 2, 20224, 26, 1),
        Profile("2g.20gb", 14, range(0, 6, 2), 2, 20224, 32, 2),
        Profile("3g.40gb", 9, range(0, 8, 4), 4, 40576, 60, 3),
        Profile("4g.40gb", 5, range(1), 4, 40576, 64, 4),
        Profile("7g.80gb", 0, range(1), 8, 81408, 132, 8, optical_flow=1),
    )
}
WHOLE = PROFILES["7g.80gb"]
LAYOUTS: tuple[Mapping[int, str], ...] = (
    {0: "4g.40gb", 4: "3g.40gb"},
    {0: "2g.20gb", 2: "2g.20gb", 4: "3g.40gb"},
    {0: "3g.40gb", 4: "2g.20gb", 6: "1g.20gb"},
    {0: "1g.10gb", 1: "1g.10gb", 2: "2g.20gb", 4: "3g.40gb"},
    {0: "4g.40gb", 4: "1g.10gb", 5: "1g.10gb", 6: "1g.10gb"},
)
"""Ways to fill a card: profiles by their start."""


def device_classes() -> list[Json]:
    """Return the classes of whole cards and of partitions."""
    of_type = f'device.driver == "{DRIVER}" && device.attributes["{DRIVER}"].type == "{{}}"'
    return [
        manifests.device_class(GPU_CLASS, of_type.format("gpu"), extended=GPU_NAME),
        manifests.device_class(MIG_CLASS, of_type.format("mig")),
    ]


def partitioned(node: str) -> list[Json]:
    """Return the nine slices of a node with dynamic MIG: 120 counters, and for each card 26 devices."""
    counters = [{"name": _counter_set(card), "counters": WHOLE.counters(0)} for card in range(CARDS)]
    cards = ({"devices": list(_card_and_partitions(node, card))} for card in range(CARDS))
    return _slices(node, {"devices": None, "sharedCounters": counters}, *cards)


def shared(node: str) -> list[Json]:
    """Return the one slice of a node whose cards are shared by their memory."""
    policy = {"default": SHARED_MEMORY, "validRange": {"max": SHARED_MEMORY, "min": "1Mi", "step": "1Mi"}}
    terms = {
        "allowMultipleAllocations": True,
        "capacity": {"memory": {"requestPolicy": policy, "value": SHARED_MEMORY}},
    }
    return _slices(node, {"devices": [_card(node, card) | terms for card in range(CARDS)]})


def partition(profile: str) -> Json:
    """Return a request for a partition, in the words of `shorthand`."""
    return {"name": "r", "class": MIG_CLASS, "where": [f'device.attributes["{DRIVER}"].profile == "{profile}"']}


def share(memory: str) -> Json:
    """Return a request for a part of a card's memory, in the words of `shorthand`."""
    return {"name": "r", "class": GPU_CLASS, "takes": {"memory": memory}}


def held_partitions(node: str) -> Iterator[Json]:
    """Yield allocated claims that fill the node's cards with mixed partitions. Each node has its own mix."""
    for card, layout in enumerate(random.Random(node).choices(LAYOUTS, k=CARDS)):
        for start, name in layout.items():
            yield {"requests": [partition(name)], "has": [f"{DRIVER}/{node}/{PROFILES[name].device_name(card, start)}"]}


def held_shares(node: str) -> Iterator[Json]:
    """Yield allocated claims that take three shares of each card. Each node has its own sizes."""
    chance = random.Random(node)
    for card in range(CARDS):
        for asked in map(share, chance.choices(("10Gi", "16Gi", "20Gi", "24Gi"), k=3)):
            yield {"requests": [asked], "has": [{"device": f"{DRIVER}/{node}/gpu-{card}", "takes": asked["takes"]}]}


def _slices(node: str, *specs: Json) -> list[Json]:
    pool = manifests.pool(node, count=len(specs))
    empty = manifests.resource_slice(node, driver=DRIVER, pool=pool, devices=(), nodeName=node)
    return [
        merged(empty, {"metadata": {"name": f"{number:05}-{DRIVER}-{node}"}, "spec": spec})
        for number, spec in enumerate(specs)
    ]


def _card_and_partitions(node: str, card: int) -> Iterator[Json]:
    def drawing(profile: Profile, start: int) -> Json:
        draw = {"counterSet": _counter_set(card), "counters": profile.counters(start)}
        return {"capacity": _values(profile.capacity), "consumesCounters": [draw]}

    yield _card(node, card) | drawing(WHOLE, 0)
    for profile in PROFILES.values():
        own = {"type": "mig", "profile": profile.name, "parentUUID": _uuid(node, card)}
        for start in profile.starts:
            yield _device(profile.device_name(card, start), card, own) | drawing(profile, start)


def _card(node: str, card: int) -> Json:
    return _device(f"gpu-{card}", card, {"type": "gpu", "uuid": _uuid(node, card)})


def _device(name: str, card: int, own: Json) -> Json:
    common = {
        "architecture": "Hopper",
        "brand": "Nvidia",
        "cudaComputeCapability": {"version": "9.0.0"},
        "cudaDriverVersion": {"version": "13.0.0"},
        "driverVersion": {"version": "580.65.6"},
        "productName": "NVIDIA H100 80GB HBM3",
        "resource.kubernetes.io/numaNode": card // 4,
        "resource.kubernetes.io/pciBusID": f"0000:1{card}:00.0",
        "resource.kubernetes.io/pcieRoot": f"pci0000:0{card // 2}",
    }
    return manifests.device(name, **dict(sorted((common | own).items())))


def _uuid(node: str, card: int) -> str:
    return f"GPU-{uuid.uuid5(uuid.NAMESPACE_DNS, f'{card}.{node}')}"


def _counter_set(card: int) -> str:
    return f"gpu-{card}-counter-set"


def _values(amounts: Json) -> Json:
    return {name: {"value": str(amount)} for name, amount in sorted(amounts.items())}
