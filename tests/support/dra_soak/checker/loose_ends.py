"""What may be so for a while, and must not last: leaks, gangs in part, and jobs that wait beside room."""

from collections.abc import Callable, Iterator
from functools import partial

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Gang
from dra_histories.checker.rights import awaits_victims_until
from dra_histories.checker.room import idle_faults
from dra_soak.checker.eviction_rights import announces_terms, has_ended
from dra_soak.checker.records import RESERVATIONS, all_holds, workload_of
from dra_soak.checker.volumes import can_mount
from dra_soak.cluster_objects import FABRIC, FABRIC_DEVICES, MACHINE
from dra_soak.storage.storage_plans import StoragePlan
from dra_soak.stored import SPECIAL, Stored, devices_of, exceeds_a_limit, live_machines, machine_limit

Faults = Iterator[tuple[str, str]]


def loose_ends(stored: Stored, books: Books, awaits_launch: Callable[[Gang], bool] = lambda _: False) -> Faults:
    """Yield each leak, excess and gang in part. The sentence stays the same while its cause lasts."""
    for leaks in (_claims(stored), _holds(stored, books), _machines(stored, books), _terminating(stored)):
        yield from (("leak", text) for text in leaks)
    if exceeds_a_limit(stored, live_machines(stored).values()):
        yield "limit", "the NodePool stays over its limit"
    for gang in books.gangs.values():
        # A budget or its own back-off may forbid to evict the rest. `idle_jobs` judges a gang that is never stale.
        braked = books.spared_until.get(gang.workload.workload, 0)
        is_spared = gang.may_stay_in_part or books.now < max(gang.waits_until, braked) or awaits_launch(gang)
        if gang.is_in_part and not is_spared and awaits_victims_until(books, gang) < books.now:
            yield "part", f"{gang.name} runs in part: {', '.join(one.made.pod for one in gang.running)}"


def idle_jobs(
    stored: Stored,
    books: Books,
    sharing: tuple[str, ...],
    storage: StoragePlan | None = None,
    refused: tuple[str, ...] = (),
    *,
    machine: ev.NodeSet = MACHINE,
) -> Faults:
    """Yield the gangs that wait, though free GPUs or machines that the NodePool still allows would hold them."""
    reserved = [
        (
            hold["node"] if hold["kind"] == "reservation" else ev.IN_QUEUES,
            [name for name, one in books.pods.items() if one.made.workload == workload_of(hold, books)],
        )
        for hold in all_holds(stored)
        if hold["kind"] in RESERVATIONS
    ]
    names = [f"unlaunched-{index}" for index in range(machine_limit(stored) - len(stored.of("NodeClaim")))]
    books.nodes |= {name: machine._replace(name=name) for name in names}
    found = list(idle_faults(books, reserved, partial(can_mount, stored, storage)))
    for name in names:
        del books.nodes[name]
    claims = stored.of("ResourceClaim").items()
    linked = {key[1].partition("-")[0] for key, one in claims if any(device[0] == FABRIC for device in devices_of(one))}
    unlinked = {*sharing} - linked if len(linked) >= FABRIC_DEVICES else set()
    yield from (one for one in found if one[1].split()[0].partition("-")[0] not in {*unlinked, *refused})


def leftovers(stored: Stored) -> Faults:
    """Yield what is still there, though all workloads are deleted."""
    for kind in ("Pod", "ResourceClaim", "BindRequest", "PodGroup", "HoldSet", "NodeClaim", "ResourceClaimTemplate"):
        left = (name for (_, name), one in stored.of(kind).items() if not announces_terms(one))
        yield from (("leak", f"{kind} {name} is left when all workloads are gone") for name in left)


def _claims(stored: Stored) -> Iterator[str]:
    users = {one["metadata"]["uid"] for one in stored.running_pods()}
    for (_, name), request in stored.of("BindRequest").items():
        if not has_ended(request):
            users.add(request["spec"].get("podUID"))
            yield f"BindRequest {name} ({request['metadata']['uid']}/{request['metadata']['generation']}) stays open"
    for (_, name), claim in stored.of("ResourceClaim").items():
        meta, reserved = claim["metadata"], {one["uid"] for one in claim.get("status", {}).get("reservedFor", ())}
        if (devices_of(claim) and not reserved) or reserved - users:
            yield f"ResourceClaim {name} is allocated or reserved for no pod that runs or is being bound"
        elif SPECIAL in meta.get("annotations", ()) and meta["ownerReferences"][0]["uid"] not in users:
            yield f"the special claim {name} belongs to no pod that runs or is being bound"


def _holds(stored: Stored, books: Books) -> Iterator[str]:
    for hold in all_holds(stored):
        pods = [one for one in books.pods.values() if one.made.workload == workload_of(hold, books)]
        if hold["kind"] in RESERVATIONS:
            is_needed = any(not one.node for one in pods)
        elif hold.get("until") is None:
            is_needed = any(one.runs for one in pods)
        else:
            is_needed = stored.clock() < hold["until"]
        if not is_needed:
            yield f"the {hold['kind']} hold {hold['id']} on {hold['node']} is for nobody, or over"


def _machines(stored: Stored, books: Books) -> Iterator[str]:
    claims, nodes = stored.of("NodeClaim"), stored.of("Node")
    held = {one["node"] for one in all_holds(stored)}
    for (_, name), claim in claims.items():
        pods = [one for one in books.pods.values() if one.node == name]
        if "deletionTimestamp" in claim["metadata"]:
            if not any(one.gang.workload.budget for one in pods):
                yield f"NodeClaim {name} is deleted, and stays"
        elif not pods and name not in held:
            yield f"NodeClaim {name} stays without pods"
    for key, node in nodes.items():
        if "providerID" in node.get("spec", ()) and key not in claims:
            yield f"the machine {key[1]} has no NodeClaim"
    for (_, name), one in stored.of("ResourceSlice").items():
        if "nodeName" in one["spec"] and ("", one["spec"]["nodeName"]) not in nodes:
            yield f"ResourceSlice {name} has no node"


def _terminating(stored: Stored) -> Iterator[str]:
    for pod in stored.running_pods():
        name = pod["metadata"]["name"]
        if "deletionTimestamp" in pod["metadata"] and stored.get("NodeClaim", "", pod["spec"]["nodeName"]):
            yield f"pod {name} ({pod['metadata']['uid']}) stays terminating on its machine"
