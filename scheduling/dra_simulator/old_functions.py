"""What earlier releases had and the command line no longer uses. Only the table of moved names leads here."""

from collections.abc import Iterable, Mapping, Sequence
from typing import TextIO

from dra_scheduling.model.slices import DeviceSelector
from dra_scheduling.wire import WireFault
from dra_simulator.api_validation.request_fields import selector_faults
from dra_simulator.check.findings import Remarks, error
from dra_simulator.output import Block, show
from dra_simulator.schema import schema_faults
from dra_simulator.workloads import WorkloadPodTemplate


def fields_that_do_not_exist(
    raw: Mapping[str, object], templates: Iterable[WorkloadPodTemplate] = ()
) -> tuple[WireFault, ...]:
    """Return the unknown fields of `schema_faults`."""
    return tuple(schema_faults(raw, templates).unknown)


def compile_remarks(selectors: Sequence[DeviceSelector], path: str) -> Remarks:
    """Yield an error for each selector that does not compile or costs too much."""
    return (error(*fault) for fault in selector_faults(selectors, path))


def draw(blocks: Sequence[Block], stream: TextIO) -> None:
    """Write the blocks as `show` does."""
    show(blocks, stream)
