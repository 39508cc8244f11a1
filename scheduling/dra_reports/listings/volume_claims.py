"""The PersistentVolumeClaims of a pod and their volumes, as rows of a table and of JSON."""

from collections.abc import Iterable, Iterator
from enum import StrEnum

import msgspec

from dra_reports.text.blocks import Table
from dra_scheduling.model.crds.bindrequests import VolumeBinding
from dra_scheduling.model.persistent_volumes import volume_claims
from dra_scheduling.model.pods import Pod
from dra_scheduling.volumes.book import VolumeBook
from dra_scheduling.volumes.topology import access_text, volume_access

HEADERS = ("POD", "VOLUME", "CLAIM", "CLASS", "STATE", "PERSISTENT VOLUME", "ACCESSIBLE FROM")


class VolumeClaimState(StrEnum):
    """How far a claim is from having its volume."""

    MISSING = "Missing"
    UNBOUND = "Unbound"
    TO_BIND = "ToBind"
    TO_PROVISION = "ToProvision"
    BOUND = "Bound"


class VolumeRow(msgspec.Struct, frozen=True, rename="camel"):
    """One volume of a pod. The last two fields are None until the claim has a PersistentVolume, or one is chosen."""

    pod: str
    volume: str
    claim: str
    storage_class: str | None = None
    state: VolumeClaimState = VolumeClaimState.MISSING
    persistent_volume: str | None = None
    accessible_from: str | None = None


def volume_rows(book: VolumeBook, pod: Pod, bindings: Iterable[VolumeBinding] = ()) -> Iterator[VolumeRow]:
    """Yield the pod's volumes that have a claim; `bindings` are those of the decision about the pod."""
    chosen = {one.claim_name: one.volume_name for one in bindings}
    for use in volume_claims(pod):
        names = (str(pod.key), use.volume, use.key.name)
        claim = book.claims.get(use.key)
        if claim is None:
            yield VolumeRow(*names)
            continue
        name = chosen.get(use.key.name, claim.spec.volume_name)
        if use.key.name in chosen:
            state = VolumeClaimState.TO_BIND if name else VolumeClaimState.TO_PROVISION
        else:
            state = VolumeClaimState.BOUND if claim.is_bound else VolumeClaimState.UNBOUND
        access = access_text(volume_access(book.volumes[name])) if name in book.volumes else None
        yield VolumeRow(*names, claim.storage_class or None, state, name or None, access)


def volumes_table(rows: Iterable[VolumeRow]) -> Table:
    """Return the rows as a table."""
    cells = (tuple(str(cell or "-") for cell in msgspec.structs.astuple(row)) for row in rows)
    return Table(headers=HEADERS, rows=tuple(cells))
