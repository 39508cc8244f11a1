"""Zones, and what ties pods to them: the spread of services, and volumes."""

from collections.abc import Iterator
from functools import partial

from msgspec.structs import replace

from dra_bench import world
from dra_bench.backlog_site import BacklogSite
from dra_bench.backlog_traits.trait import Trait, node_number
from dra_bench.backlog_workload import RACK_NODES, BacklogJob
from dra_bench.world import Json
from dra_builders import storage_manifests as storage
from dra_builders.manifests import HOSTNAME
from dra_builders.shorthand import merged
from dra_builders.storage_manifests import ZONE

ZONES = tuple(f"zone-{number}" for number in range(world.ZONES))
DISKS, FILES, ATTACH_LIMIT = "disks.example.com", "files.example.com", 64
"""Each is the name of a driver and of its class."""
SHARED_CLAIM, PROVISION_SECONDS = "shared", 3.0


def zone_of(number: int) -> str:
    """Return the zone of a node's rack."""
    return ZONES[number // RACK_NODES % len(ZONES)]


class Zones(Trait):
    """The racks are in three zones, in turn."""

    def amend(self, raw: Json) -> None:
        if (number := node_number(raw)) is not None:
            raw["metadata"]["labels"][ZONE] = zone_of(number)


class Spread(Trait):
    """The replicas of a service must spread over the `Zones`, and prefer to spread over nodes."""

    def shaped(self, job: BacklogJob, *, is_owed: bool) -> BacklogJob:
        if not job.is_service:
            return job
        own = {"labelSelector": {"matchLabels": {"app": job.name}}, "maxSkew": 1}
        rules = ((ZONE, "DoNotSchedule"), (HOSTNAME, "ScheduleAnyway"))
        constraints = [own | {"topologyKey": key, "whenUnsatisfiable": otherwise} for key, otherwise in rules]
        return replace(job, terms=job.terms | {"topologySpreadConstraints": constraints})


class Volumes(Trait):
    """A job of one pod has a disk, which is made in the zone of its first node. Others mount their team's files."""

    def objects(self) -> Iterator[Json]:
        for driver in (DISKS, FILES):
            yield storage.csi_driver(driver)
            yield storage.storage_class(driver, driver)
        for number in range(self.mix.gpu_nodes):
            yield storage.csi_node(world.node_name(number), {DISKS: ATTACH_LIMIT})
        for team in self.workload.teams:
            yield from _bound(_claim(team.name, SHARED_CLAIM, FILES, accessModes=["ReadWriteMany"]))

    def shaped(self, job: BacklogJob, *, is_owed: bool) -> BacklogJob:
        return replace(job, terms=job.terms | {"volumes": storage.mounts(SHARED_CLAIM if job.pods > 1 else job.name)})

    def belongings(self, job: BacklogJob) -> Iterator[Json]:
        if job.pods == 1:
            claim = _claim(job.team, job.name, DISKS)
            yield from _bound(claim, zone_of(job.places[0][0])) if job.places else [claim]

    def watch(self, site: BacklogSite) -> None:
        site.stored.listen("PersistentVolumeClaim", partial(self._claim_changed, site))

    def _claim_changed(self, site: BacklogSite, old: Json | None, new: Json | None) -> None:
        if old and new is None:
            site.loop.call_soon(site.stored.delete, _bound(old)[0])
        elif new and _selected_node(new):
            site.loop.call_later(PROVISION_SECONDS, self._provision, site, new)

    def _provision(self, site: BacklogSite, asked: Json) -> None:
        if (claim := site.stored.current(asked)) and (node := _selected_node(claim)):
            for raw in _bound(claim, site.stored.get("Node", "", node)["metadata"]["labels"][ZONE]):
                site.stored.put(raw)


def _claim(team: str, name: str, driver: str, **spec: object) -> Json:
    claim = storage.volume_claim(name, driver, **spec)
    return claim | {"metadata": {"name": name, "namespace": team}, "status": {"phase": "Pending"}}


def _selected_node(claim: Json) -> str:
    """Return the node for which a claim awaits its volume, if any."""
    return (
        ""
        if claim["spec"].get("volumeName")
        else claim["metadata"].get("annotations", {}).get(storage.SELECTED_NODE, "")
    )


def _bound(claim: Json, zone: str = "") -> tuple[Json, Json]:
    """Return a volume for a claim, and the claim as it is once bound to that."""
    meta, spec, bound = claim["metadata"], claim["spec"], {"status": {"phase": "Bound"}}
    name, driver = f"{meta['namespace']}-{meta['name']}", spec["storageClassName"]
    terms = {"accessModes": spec["accessModes"], "claimRef": {key: meta[key] for key in ("namespace", "name")}}
    terms |= {"nodeAffinity": storage.accessible_from(ZONE, zone)} if zone else {}
    done = {"metadata": {"annotations": {"pv.kubernetes.io/bind-completed": "yes"}}, "spec": {"volumeName": name}}
    return storage.csi_volume(name, driver, driver, "1Gi", **terms) | bound, merged(claim, done | bound)
