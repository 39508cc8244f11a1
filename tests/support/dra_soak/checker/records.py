"""What the scheduler has stored of its holds and back-offs, as events of a history."""

from datetime import datetime

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books
from dra_soak.stored import Stored

RESERVATIONS = frozenset({"reservation", "quota"})


def all_holds(stored: Stored) -> list[dict]:
    """Return the holds that keep room."""
    holds = (hold for one in stored.of("HoldSet").values() for hold in one.get("spec", {}).get("holds", ()))
    return [one for one in holds if one["kind"] not in ev.ROOMLESS]


def held(stored: Stored, books: Books) -> ev.Held:
    holds = all_holds(stored)
    found = [(one, _job_of(one, books)) for one in holds if one["kind"] in RESERVATIONS]
    reserved = tuple(
        (one["node"] if one["kind"] == "reservation" else ev.IN_QUEUES + min(pods, default=""), pods)
        for one, pods in found
    )
    return ev.Held(reserved, tuple(sorted(_place(one) for one in holds if one["kind"] not in RESERVATIONS)))


def braked(record: dict | None, epoch: float) -> ev.Braked | None:
    """Return the back-off of an EvictionRecord, in seconds since the `epoch`."""
    if record is None or not (end := record["spec"].get("sparedUntil")):
        return None
    return ev.Braked(datetime.fromisoformat(end).timestamp() - epoch, record["spec"]["job"]["name"])


def workload_of(hold: dict, books: Books) -> str:
    """Return the beneficiary's workload: the names of its groups and pods contain its own."""
    return next((word for word in _name(hold).split("-") if word in books.workloads), "")


def _place(hold: dict) -> ev.Place:
    charge = hold.get("charge") or {}
    return ev.Place(hold["node"], charge.get("queue", ""), charge.get("amounts", {}).get("gpu", 0) / 1e9)


def _job_of(hold: dict, books: Books) -> tuple[str, ...]:
    """Return the pods of the beneficiary: a lone pod, a replica of an LWS, or else a whole workload."""
    name, workload = _name(hold), workload_of(hold, books)
    if name in books.pods:
        return (name,)
    pods = [one.made for one in books.pods.values() if one.made.workload == workload]
    replica = f"{workload}/{name.rpartition('-')[2]}"
    return tuple(one.pod for one in [one for one in pods if one.gang == replica] or pods)


def _name(hold: dict) -> str:
    return (hold.get("beneficiary") or ("", ""))[1]
