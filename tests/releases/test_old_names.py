"""Programs in the words of an earlier release work, and are told today's."""

import subprocess
import sys
from importlib import import_module

import pytest
import structlog
import yaml

from dra_binder.binder import Binder
from dra_binder.ports import Ports
from dra_binder.settings import BinderSettings
from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import RawManifests
from dra_cli.simulation.simulate import simulate
from dra_deprecated.old_places import aliases, dropped, moved
from dra_releases.names import resolve
from dra_releases.offers import opened
from dra_scheduling import Cluster, __version__, read
from dra_scheduling.charges.demand import ChargeRange
from dra_scheduling.charges.queue_sums import ChargeEntry, Payer, Stage
from dra_scheduling.cluster.pod_prechecks import class_of
from dra_scheduling.jobs.shard_scope import ShardScope
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.bindrequests import BindRequest, BindRequestSpec
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.shards import SHARD_LABEL, Shard
from dra_scheduling.model.slices import DeviceSelector
from dra_scheduling.queues.queue_tree import missing_queue_text
from dra_scheduling.state.assignments import Unschedulable
from dra_simulator.testing import builders

pytestmark = pytest.mark.filterwarnings("ignore:.* is deprecated:DeprecationWarning")


def first_cluster(*kinds, release="7817166"):
    cluster = Cluster(scheduler_name="dra-scheduler")
    objects = [read(one) for one in opened(release, "objects.json") if one["kind"] in kinds]
    for one in objects:
        cluster.apply(one)
    return cluster, {(type(one).__name__, one.metadata.name): one for one in objects}


def former_path(module):
    """A module that has moved answers for its old names only to a program that imports it by an old path."""
    return next((old for old, new in aliases().items() if new == module), module)


def test_a_module_that_has_moved_is_the_same_object_under_both_names():
    assert aliases()
    for old, new in aliases().items():
        assert import_module(old) is import_module(new), old
        assert import_module(new).__spec__.name == new


def test_the_warning_for_a_whole_module_names_the_new_one_and_the_line_of_the_caller():
    program = "import sys\nfrom dra_scheduling.cycle.record import FORMAT"

    ended = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True)

    assert ended.stderr.splitlines()[0] == (
        "<string>:2: DeprecationWarning: dra_scheduling.cycle.record is deprecated: "
        "use dra_scheduling.cycle.recording.file_format"
    )


def test_the_command_line_starts_by_its_former_package():
    ended = subprocess.run([sys.executable, "-m", "dra_simulator", "version"], capture_output=True, check=True)

    assert __version__.encode() in ended.stdout


def test_an_installed_script_for_the_completion_in_kubectl_still_answers():
    script = "import sys; from dra_simulator.completion import main; sys.exit(main())"
    ended = subprocess.run([sys.executable, "-c", script, "ga"], capture_output=True, text=True, check=True)

    assert ended.stdout.split() == ["gangs", ":4"]


def test_every_old_name_leads_to_what_the_table_says():
    for module, names in moved().items():
        for name, (new_module, new_name) in names.items():
            assert resolve(former_path(module), name) is resolve(new_module, new_name), f"{module}.{name}"


def test_a_dropped_constant_keeps_its_last_value():
    for module, values in dropped().items():
        assert {name: resolve(former_path(module), name) for name in values} == values
    assert resolve("dra_operator.watch.session", "GONE") == b'"code":410'
    assert {resolve("dra_simulator.checks.fitting", "OF_ROOM")} == {
        frozenset({"InsufficientResource", "ResourceNotServed"})
    }


def test_a_warning_names_the_new_place_and_the_line_of_the_caller():
    with pytest.warns(DeprecationWarning, match="use") as caught:  # noqa: PT031
        from dra_scheduling.pools import NodePool  # noqa: F401, PLC0415

        assert Cluster(scheduler_name="a").scheduler_name == "a"
        BinderSettings(scheduler_name="a")

    assert {one.filename for one in caught} == {__file__}
    assert {str(one.message) for one in caught} == {
        "dra_scheduling.pools.NodePool is deprecated: use dra_scheduling.devices.PoolOnNode",
        "scheduler_name of Cluster.__init__ is deprecated: use scheduler_names",
        "scheduler_name of Cluster is deprecated: use scheduler_names",
        "scheduler_name of BinderSettings is deprecated: use scheduler_names",
    }


@pytest.mark.parametrize(
    ("module", "old", "todays"),
    [
        ("dra_scheduling.disruption", "Prospect", "ConditionInputs"),
        ("dra_scheduling.cycle.decisions", "StaleGang", "EvictionRequest"),
        ("dra_binder.turns", "Turns", "ClaimLocks"),
    ],
)
def test_a_star_brings_old_names_beside_todays(module, old, todays):
    names = {}

    exec(f"from {module} import *", names)  # noqa: S102  a star is allowed only at the top of a module

    assert names[old] is names[todays]


def test_a_star_works_on_every_module_with_old_names():
    for module in moved().keys() | dropped().keys():
        names = {}
        exec(f"from {former_path(module)} import *", names)  # noqa: S102  as above
        assert names.keys() >= {*moved().get(module, ()), *dropped().get(module, ())}, module


def test_what_never_existed_is_still_missing():
    with pytest.raises(ModuleNotFoundError):
        import_module("dra_scheduling.cel.nothing")
    with pytest.raises(AttributeError, match="has no attribute 'nothing'"):
        resolve("dra_scheduling.cel", "nothing")


def test_todays_names_neither_warn_nor_open_the_table():
    program = (
        "import dra_scheduling.cycle.scheduler, dra_binder.binder, dra_deprecated.old_places as old;"
        "assert old.moved.cache_info().currsize == 0"
    )

    subprocess.run([sys.executable, "-W", "error", "-c", program], check=True)


@pytest.mark.parametrize("made", [lambda: Cluster("gpu"), lambda: BinderSettings(scheduler_name="gpu")])
def test_one_scheduler_name_is_a_set_of_one(made):
    assert (made().scheduler_names, made().scheduler_name) == ({"gpu"}, "gpu")


def test_queues_do_not_take_a_part_of_one_scheduler_name_for_it():
    assert Cluster("gpu").charges.sources.scheduler_names == {"gpu"}


def test_an_old_and_a_new_keyword_together_are_refused():
    with pytest.raises(TypeError, match="both scheduler_name and scheduler_names"):
        Cluster(scheduler_name="a", scheduler_names=frozenset("b"))


def test_a_cycle_with_a_clock():
    from dra_scheduling.cycle import bind_request, by_clock, schedule  # noqa: PLC0415
    from dra_scheduling.model.outcomes import Assignment  # noqa: PLC0415

    cluster, objects = first_cluster("Node", "ResourceSlice", "DeviceClass", "Pod", "ResourceClaim")

    (outcome,) = schedule(cluster, [objects["Pod", "in-flight"]], by_clock(lambda: 0.0)).outcomes

    assert isinstance(outcome, Assignment)
    (claim,) = bind_request(outcome).spec.resource_claim_allocations
    assert [one.device for one in claim.allocation.devices.results] == ["gpu-2"]


def test_pods_that_are_passed_over_get_no_turn():
    skipped = builders.pod("skipped")
    manifests = complete(RawManifests(stored=(builders.node("a"), skipped, builders.pod("other"))))

    with pytest.warns(DeprecationWarning, match="pass_over of Scheduler is deprecated: use freeze"):
        found = simulate(manifests, passed_over=[skipped])

    assert ([one.pod.metadata.name for one in found.assignments], found.pending) == (["other"], ())


def test_a_message_is_corrected_for_a_queue_of_another_shard():
    elsewhere = Queue(ObjectMeta(name="q", labels={SHARD_LABEL: "a"}))
    scope = ShardScope(Shard("default"), frozenset({"dra-scheduler"}), [elsewhere])

    assert scope.with_shard_of_queue(missing_queue_text("q")).startswith("queue q is in the shard a")
    assert scope.with_shard_of_queue(missing_queue_text("x")) == missing_queue_text("x")


def test_the_marks_of_a_ledger():
    from dra_scheduling.ledger import Ledger, Source  # noqa: PLC0415

    ledger, (first, second) = Ledger(), (DeviceID("gpu.example.com", "pool", name) for name in "ab")
    ledger.hold(Source("claim", "one"), "one", [first])
    outer = ledger.mark()
    ledger.release(Source("claim", "one"))
    inner = ledger.mark()
    ledger.hold(Source("claim", "two"), "two", [second])

    ledger.rewind(outer)

    assert ledger.taken_in(first.pool_key) == {"a"}
    with pytest.raises(ValueError, match="settled or undone"):
        ledger.rewind(inner)
    ledger.settle()
    with pytest.raises(ValueError, match="settled or undone"):
        ledger.rewind(outer)


def test_an_outlook_without_a_node_leaves_the_cluster_as_it_is():
    from dra_scheduling.candidates import Budget  # noqa: PLC0415
    from dra_scheduling.cluster.refusing import usable_claims  # noqa: PLC0415
    from dra_scheduling.disruption import Outlook  # noqa: PLC0415

    cluster, objects = first_cluster("Node", "ResourceSlice", "DeviceClass", "Pod", "ResourceClaim")
    (node,), pod, waiting = cluster.nodes, objects["Pod", "running"], objects["Pod", "in-flight"]
    outlook = Outlook(cluster)

    situation = outlook.without(frozenset({node}), [pod])

    assert (situation.closed, situation.going) == ({node}, {pod.metadata.uid})
    assert outlook.pods_on(node) == (pod,)
    assert outlook.reached(outlook.loosened([pod], situation.replanning), ()) == [node]
    shape = class_of(cluster, waiting, usable_claims(cluster, waiting))
    assert outlook.order_of(shape, Budget(steps=1000)) == (node,)


def test_former_functions_of_the_command_line():
    from dra_simulator.check.offer import compile_remarks  # noqa: PLC0415
    from dra_simulator.documents import ManifestLoader  # noqa: PLC0415
    from dra_simulator.schema import fields_that_do_not_exist  # noqa: PLC0415

    pod, other = yaml.load_all("{apiVersion: v1, kind: Pod, spec: {node: a}}\n---\n{day: 2026-01-01}", ManifestLoader)

    assert other == {"day": "2026-01-01"}
    assert [one.path for one in fields_that_do_not_exist(pod)] == ["$.spec.node"]
    assert [one.path for one in compile_remarks([DeviceSelector()], "$")] == ["$[0].cel"]


def test_records_and_tables_of_gangs_are_those_of_the_second_release():
    from dra_simulator.gangs import gang_blocks, gang_records  # noqa: PLC0415

    cluster, _ = first_cluster("Node", "Pod", "Job", "PodGroup", "Queue", "BindRequest", release="7b5b4c7d")
    name, message = "pg-gang-401be948-efca-4505-872a-e0222423fa72", "the minimum has its nodes and is being bound"
    tree = {"name": "", "minimum": 2, "pods": 2, "placed": 2, "nodes": ["gpus-6b0a75ee"], "subGroups": []}

    (record,) = gang_records(cluster, {})
    groups, reasons = gang_blocks([record])

    assert record == {
        "namespace": "default",
        "name": name,
        "kind": "PodGroup",
        "owner": "Job/gang",
        "queue": "default-queue",
        "priority": 0,
        "placed": 2,
        "pending": 0,
        "status": "GangBeingBound",
        "message": message,
        "tree": tree | {"required": "", "preferred": ""},
    }
    assert groups.rows == ((f"default/{name}", "default-queue", "0", "2", "2", "0", "", "GangBeingBound"),)
    assert reasons.rows == ((f"default/{name}", message),)


def test_the_right_to_consolidate_is_made_and_asked_as_in_the_second_release():
    from dra_scheduling.cycle.allocate import schedule  # noqa: PLC0415
    from dra_scheduling.victims.domain_search import SUBSET_TRIALS  # noqa: PLC0415
    from dra_scheduling.victims.occupants import Occupants  # noqa: PLC0415
    from dra_scheduling.victims.preemptor import preemptor_of  # noqa: PLC0415
    from dra_scheduling.victims.rights import Consolidate  # noqa: PLC0415
    from dra_scheduling.victims.units import Unit  # noqa: PLC0415

    cluster, objects = first_cluster("Node", "ResourceSlice", "DeviceClass", "Pod", "ResourceClaim", release="7b5b4c7d")
    refused = schedule(cluster, [objects["Pod", "planned"]]).outcomes
    occupants = Occupants(cluster)
    occupants.refresh()
    (running,) = occupants.of([objects["Pod", "running"]])

    rights = Consolidate(occupants, preemptor_of(cluster, refused))

    assert rights.protection(Unit((running,), rights.tiers[running.standing])) == "without a controller"
    assert SUBSET_TRIALS == 24


def test_the_old_loader_can_be_extended():
    from dra_simulator.documents import ManifestLoader  # noqa: PLC0415

    class Loader(ManifestLoader):
        pass

    Loader.add_constructor("!twice", lambda _, node: node.value * 2)

    assert yaml.load("1: !twice a", Loader) == {"1": "aa"}  # noqa: S506  a safe loader


def test_a_pool_takes_its_old_keywords_and_the_search_calls_no_wrapper():
    from dra_scheduling.pools import NodePool  # noqa: PLC0415
    from dra_scheduling.pools.selections import selection, wish  # noqa: PLC0415

    cluster, _ = first_cluster("Node", "ResourceSlice", "DeviceClass", "Pod", "ResourceClaim")
    (state,) = cluster.nodes.values()
    (pool,) = cluster.pools.on_node(state.place)
    anything = wish(selection(()))

    again = NodePool(pool.key, pool.pool, sights=pool.sights, features=cluster.features)

    assert again.available(anything, stock=pool.stock(cluster.ledger)) == 0b111100
    assert not any(
        hasattr(one, "__wrapped__") for one in (NodePool.__init__, NodePool.available_for, NodePool.roomy_for)
    )


async def test_the_binder_works_through_ports_of_the_first_release():
    from dra_binder.testing import ports as fakes  # noqa: PLC0415
    from dra_binder.testing.server import InMemoryServer  # noqa: PLC0415
    from dra_scheduling.testing import node, pod  # noqa: PLC0415

    class OwnPods(fakes.InMemoryPods):
        async def bind(self, pod, node):
            await super().bind(pod, node)

    server, report = InMemoryServer(), fakes.InMemoryReport()
    server.put(node("a"))
    waiting = server.put(pod("one"))
    spec = BindRequestSpec(pod_name="one", selected_node="a", pod_uid=waiting.metadata.uid)
    request = server.put(BindRequest(metadata=ObjectMeta(name="one", namespace="default"), spec=spec))
    view = fakes.InMemoryView(server)
    ports = Ports(
        claims=fakes.InMemoryClaims(server),
        pods=OwnPods(server),
        bind_requests=fakes.InMemoryBindRequests(server),
        view=view,
        clock=server.clock,
        changes=fakes.InMemoryChanges(server, view),
        report=report,
    )

    await Binder(ports).run(request, structlog.get_logger())

    assert server.bindings == [("uid-default-one", "a")]
    assert report.events == [("Bound", "uid-default-one", "")]
    assert (type(ports.pods), ports.report) == (OwnPods, report)


def test_charges_are_still_read_like_tuples():
    entry = ChargeEntry(Payer("a", Stage.PLACED), ChargeRange({"gpu": 1}, {"gpu": 2}, {"gpu": 3}))

    payer, (least, *_) = entry

    assert (payer[0], payer[:2], least, len(entry)) == ("a", ("a", Stage.PLACED), {"gpu": 1}, 2)
    assert payer._replace(queue="b") == Payer("b", Stage.PLACED)
    assert entry._asdict() == dict(zip(entry._fields, entry, strict=True)) == {"payer": payer, "demand": entry.demand}


def test_remarks_on_holds_are_still_sentences():
    names = ("held_place_remark", "reservation_remark", "with_remark")
    held, reserved, add = (resolve("dra_scheduling.cycle.hold_remarks", name) for name in names)
    refused = Unschedulable(pod=Pod(metadata=ObjectMeta(name="p")), message="no room", reasons=(), wake=0)

    assert (held(Cluster(), [refused]), reserved(Cluster(), [refused])) == ("", "")
    assert [add(refused, one).message for one in ("", "it is held")] == ["no room", "no room; it is held"]
