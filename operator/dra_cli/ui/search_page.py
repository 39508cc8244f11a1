"""Finds objects of every kind that has a page by name, and nodes and devices also by their taints."""

from collections import Counter
from collections.abc import Callable, Iterable
from functools import partial
from typing import NamedTuple

from dra_cli.sources.snapshots import CommandSnapshot
from dra_cli.ui.job_pages import victim_text
from dra_cli.ui.node_list import taints_of
from dra_cli.ui.page_contract import ROWS, Paged, PageRequest, Rendering
from dra_cli.ui.queue_pages import job_text
from dra_reports.listings.device_census import FREE, DeviceEntry
from dra_reports.listings.device_racks import node_racks
from dra_reports.listings.device_report import device_report
from dra_reports.listings.eviction_history import Eviction, recent_evictions
from dra_reports.listings.job_summaries import JobSummary, job_summaries
from dra_reports.listings.nodeclaim_progress import age_text, phase_of
from dra_reports.text.blocks import counted
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod

FIRST_ROWS = 8
MOST_WORDS = 8
MOST_SORTED = 10_000


class SearchHit(NamedTuple):
    """An object. `path` has the values of its route."""

    path: tuple[str, ...]
    name: str
    where: str = ""
    detail: str = ""


class SearchSection(NamedTuple):
    """What is found of one kind, which is named by its route. A rack leads to the map, an eviction to its pod."""

    route: str
    title: str
    hits: Paged[SearchHit]


def search_page(snapshot: CommandSnapshot, request: PageRequest) -> Rendering:
    """Return the first few objects of each kind that have all words in their names, or with `kind` all of that one."""
    words, only = list(dict.fromkeys(request.search.casefold().split()))[:MOST_WORDS], request.query.get("kind", "")
    results: list[SearchSection] = []

    def search[T](
        route: str,
        title: str,
        every: Iterable[T],
        text: Callable[[T], str],
        hit: Callable[[T], SearchHit],
        more: Callable[[T], str] | None = None,
    ) -> None:
        if not words or only not in {"", route}:
            return
        # By number: a pair for each of 100,000 matches would set off the garbage collector.
        objects = list(every)
        texts, found = list(map(text, objects)), list(range(len(objects)))
        whole = [f"{own} {more(one).casefold()}" for own, one in zip(texts, objects, strict=True)] if more else texts
        for word in words:
            found = [number for number in found if word in whole[number]]
        if len(found) <= MOST_SORTED:
            found.sort(key=texts.__getitem__)
        # The shortest name is the nearest to what was typed.
        found.sort(key=list(map(len, texts)).__getitem__)
        paged = request.paged(found, ROWS if only else FIRST_ROWS)
        if found:
            hits = [hit(objects[number]) for number in paged.rows]
            results.append(SearchSection(route, title, paged.of(hits)))

    cluster = snapshot.cluster
    pods, claims = snapshot.by_key(Pod), snapshot.by_key(ResourceClaim)
    search("queue", "Queues", snapshot.by_key(Queue), _name, lambda key: SearchHit((key.name,), key.name))
    search("job", "Jobs", job_summaries(snapshot).by_key.values(), job_text, _job)
    search("pod", "Pods", pods, _whole_name, lambda key: _pod(pods[key]))
    evictions = recent_evictions(snapshot) if words else ()
    search("eviction", "Evictions", evictions, victim_text, partial(_eviction, now=snapshot.now))
    racks = node_racks(snapshot)
    sizes = Counter(one.name for one in racks.values() if one.name)
    search(
        "rack", "Racks", sizes, str.casefold, lambda name: SearchHit((name,), name, "", counted(sizes[name], "node"))
    )
    nodes = (
        SearchHit((one.name,), one.name, racks[one.name].name, taints_of(one)) for one in snapshot.by_key(Node).values()
    )
    search(
        "node",
        "Nodes",
        nodes,
        lambda one: one.name.casefold(),
        lambda one: one,
        lambda one: f"{one.where} {one.detail}",
    )
    devices = (one for node in device_report(snapshot).nodes.values() for one in node.entries if one.device)
    device = partial(_device, is_partial=snapshot.is_partial)
    search("device", "Devices", devices, _device_text, device, lambda one: " ".join(one.faults + one.notes))
    search("claim", "ResourceClaims", claims, _whole_name, lambda key: _claim(claims[key]))
    search("nodeclaim", "NodeClaims", cluster.inventory.claims.values(), lambda one: one.name.casefold(), _nodeclaim)
    return Rendering("search.html", {"results": results, "only": only})


def _name(key: ObjectKey) -> str:
    return key.name.casefold()


def _whole_name(key: ObjectKey) -> str:
    return "/".join(key).casefold()


def _device_text(one: DeviceEntry) -> str:
    return f"{one.driver}/{one.pool}/{one.device} {one.node} {one.model}".casefold()


def _job(job: JobSummary) -> SearchHit:
    return SearchHit(job.key, job.name, job.key.namespace, f"{job.kind}, {job.phase}")


def _pod(pod: Pod) -> SearchHit:
    state = "finished" if pod.is_finished else f"on {pod.spec.node_name}" if pod.spec.node_name else "pending"
    return SearchHit(pod.key, pod.key.name, pod.key.namespace, state)


def _eviction(one: Eviction, *, now: str) -> SearchHit:
    when = f" {age_text(one.time, now)} ago" if one.time else ""
    return SearchHit(one.pod, one.pod.name, one.pod.namespace, f"evicted{when}{one.reason and f': {one.reason}'}")


def _device(one: DeviceEntry, *, is_partial: bool) -> SearchHit:
    state = "free, or in use by others" if is_partial and one.state == FREE else one.state
    detail = ", ".join((one.model or one.driver, state, *one.faults, *one.notes))
    return SearchHit((one.driver, one.pool, one.device), one.device, one.node or one.pool, detail)


def _claim(claim: ResourceClaim) -> SearchHit:
    state = "allocated" if claim.status.allocation else "pending"
    return SearchHit(claim.key, claim.key.name, claim.key.namespace, state)


def _nodeclaim(claim: NodeClaim) -> SearchHit:
    return SearchHit((claim.name,), claim.name, claim.status.node_name, phase_of(claim))
