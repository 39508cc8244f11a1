"""A type that is made from nodes stands for them."""

import json

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from dra_builders import manifests, nvidia
from dra_builders.running_nodes import GPUS, NICS, ROOT, running_node
from dra_builders.shorthand import request
from dra_cases.command import as_list, dra
from dra_cli.commands.instancetype.derived_type import TypeOptions, derived_type
from dra_cli.commands.instancetype.folded_devices import folded_devices
from dra_operating.supply import node_pool
from dra_reports.listings.running_machines import DriverItem, RunningMachine
from dra_scheduling.instancetypes.device_groups import pools_of
from dra_scheduling.model.slices import Counter, Device, DeviceAttribute, DeviceCounterConsumption, ResourceSlice
from dra_scheduling.nodeclaims import NodeSlices
from dra_scheduling.wire import read, write
from kube_cel.quantity import Quantity

names = st.sampled_from(["g-0", "g-1", "g-2", "g-0-m0", "g-0-m1", "g-1-m0", "g-1-m1", "c000", "c001", "c010", "c011"])
values = st.sampled_from([*(DeviceAttribute(string=one) for one in ("0", "1", "x{index}")), DeviceAttribute(int_=0)])
draws = st.sampled_from(["s-0", "s-1", "s-2"]).map(
    lambda name: DeviceCounterConsumption(name, {"m": Counter(Quantity.from_int(1))})
)
shapes = st.fixed_dictionaries(
    {
        "attributes": st.fixed_dictionaries({"a": values}),
        "consumes_counters": st.lists(draws, max_size=1).map(tuple),
    }
)


@given(st.dictionaries(names, shapes, min_size=1))
def test_groups_expand_to_the_devices_that_they_were_folded_from(drawn):
    devices = {name: Device(name=name, **shape) for name, shape in drawn.items()}

    (pool,) = pools_of(folded_devices({DriverItem("d", name): one for name, one in devices.items()}, {}, {}))

    assert sorted(pool.devices, key=lambda one: one.name) == [devices[name] for name in sorted(devices)]


SELECTORS = {
    "nic": f'device.driver == "{NICS}"',
    **{
        profile: f'device.driver == "{GPUS}" && device.attributes["{GPUS}"].profile == "{profile}"'
        for profile in ("whole", "1g", "2g")
    },
    "large": f'device.driver == "{GPUS}" && device.capacity["{GPUS}"].memory.compareTo(quantity("12Gi")) >= 0',
}
CLASSES = [
    {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "DeviceClass",
        "metadata": {"name": name},
        "spec": {"selectors": [{"cel": {"expression": expression}}]},
    }
    for name, expression in SELECTORS.items()
]


def pod_with_claim(wants, match, cpu):
    requests = [{"name": name, "exactly": {"deviceClassName": name, "count": count}} for name, count in wants.items()]
    # One device that matches only itself cannot be promised without the value.
    constraints = [{"matchAttribute": match}] if match and sum(wants.values()) > 1 else []
    spec = {"devices": {"requests": requests, "constraints": constraints}}
    container = {"name": "c", "image": "i", "resources": {"requests": {"cpu": cpu}}}
    uses = {"containers": [container], "resourceClaims": [{"name": "c", "resourceClaimName": "c"}]}
    return [
        {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim", "metadata": {"name": "c"}, "spec": spec},
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": "p"},
            "spec": {"schedulerName": "dra-scheduler", **uses},
        },
    ]


def type_of(nodes):
    slices, values = NodeSlices(), [[read(one) for one in objects] for objects in nodes]
    for one in (one for objects in values for one in objects if isinstance(one, ResourceSlice)):
        slices.apply(one)
    return write(derived_type([RunningMachine(objects[0], slices) for objects in values], (), TypeOptions()).value)


def is_served(objects, *flags):
    ended = dra("simulate", "-", "--fail-on-pending", "-o", "json", *flags, text=as_list([*CLASSES, *objects]))
    assert ended.code in {0, 1}, ended.err
    return ended.code == 0


@pytest.fixture(scope="module", autouse=True)
def _schemas_checked_once():
    """The first check of a CRD's rule sets the recursion limit, which Hypothesis forbids inside an example."""
    is_served([type_of([running_node("n")])])


@settings(max_examples=settings().max_examples // 4)
@given(
    machine=st.fixed_dictionaries(
        {
            "gpus": st.integers(1, 3),
            "is_mig": st.sampled_from([True, True, False]),
            "nics": st.lists(st.integers(0, 2), max_size=3).map(tuple),
        }
    ),
    roots=st.sampled_from(["0", "00", "08"]),
    wants=st.dictionaries(st.sampled_from(list(SELECTORS)), st.integers(1, 2), min_size=1, max_size=2),
    match=st.sampled_from(["", ROOT, ROOT, f"{GPUS}/parentUUID"]),
    cpu=st.sampled_from(["1", "1", "1", "15500m", "15501m"]),
)
def test_a_node_is_planned_for_exactly_the_pods_that_the_running_one_takes(machine, roots, wants, match, cpu):
    nodes = [running_node(f"n{number}", roots=own, **machine) for number, own in enumerate(roots)]
    pod = pod_with_claim(wants, match, cpu)

    assert is_served([type_of(nodes), write(node_pool()), *pod], "--launch") == is_served([*nodes[-1], *pod])


@pytest.mark.parametrize(
    ("wants", "match", "fits"),
    [
        ({"1g": 2, "2g": 1}, f"{GPUS}/parentUUID", True),
        ({"1g": 1, "2g": 2}, f"{GPUS}/parentUUID", False),
        ({"whole": 1, "nic": 1}, ROOT, True),
        ({"whole": 1, "nic": 2}, ROOT, False),
        ({"whole": 2, "1g": 1}, "", False),
    ],
)
def test_bindings_and_counters_decide_on_the_planned_node_as_on_the_running_one(wants, match, fits):
    nodes = [running_node(f"n{own}", roots=own, is_mig=True, nics=(0, 1)) for own in "08"]
    pod = pod_with_claim(wants, match, "1")

    assert is_served([*nodes[0], *pod]) is fits
    assert is_served([type_of(nodes), write(node_pool()), *pod], "--launch") is fits


@pytest.mark.parametrize(
    ("slices", "asked"),
    [
        (nvidia.partitioned, [nvidia.partition("1g.10gb")] * 7 + [nvidia.partition("7g.80gb")] * 7),
        (nvidia.shared, [nvidia.share("10Gi")] * 7 + [nvidia.share("70Gi")] * 7),
    ],
    ids=["partitions", "fractions"],
)
def test_one_node_is_launched_for_the_parts_of_cards_that_one_of_nvidias_holds(slices, asked):
    node, work = [running_node("n")[0], *slices("n")], nvidia.device_classes()
    for number, one in enumerate(asked):
        name = f"p{number:02}"
        work += [manifests.template(name, request(one)), manifests.pod(name, manifests.from_template("gpu", name))]

    def launched(*supply):
        ended = dra("simulate", "-", "--fail-on-pending", "--launch", "-o", "json", text=as_list([*supply, *work]))
        assert ended.code == 0, ended.err
        return len(json.loads(ended.out)["nodeClaims"])

    supply = type_of([node]), write(node_pool())
    assert (launched(*supply, *node), launched(*supply)) == (0, 1)
