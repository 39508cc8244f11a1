"""A node that `--nodes` describes, as in `8xH100,cpu=96,memory=1Ti`, for those who have no cluster to dump."""

import re

from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.model.metadata.fractions import WHOLE_GPU
from dra_scheduling.model.pods import Node
from dra_scheduling.wire import read_as

_GPUS = re.compile(r"([1-9][0-9]{0,2})[xX]([A-Za-z0-9][\w.-]{0,50})", re.ASCII)
_AMOUNT = re.compile(r"cpu=[1-9][0-9]{0,5}|memory=[1-9][0-9]{0,5}(?:\.[0-9]{1,3})?[MGT]i?")
_PLENTY = {"cpu": "100000", "memory": "1Pi", "pods": "10000"}


def described_node(text: str) -> Node | None:
    """Return the node, whose instance type is the part before the comma. Raises `UnusableInputError`."""
    kind, *amounts = text.split(",")
    if (gpus := _GPUS.fullmatch(kind)) is None:
        return None
    if wrong := [one for one in amounts if not _AMOUNT.fullmatch(one)]:
        message = f"expected an amount such as cpu=96 or memory=512Gi, got {wrong[0]!r}"
        raise UnusableInputError(InputProblem("--nodes", "", "", message))
    offered = _PLENTY | dict(one.split("=") for one in amounts) | {WHOLE_GPU: gpus[1]}
    meta = {"name": "described", "labels": {INSTANCE_TYPE_LABEL: kind, f"{WHOLE_GPU}.product": gpus[2]}}
    return read_as(Node, {"metadata": meta, "status": {"allocatable": offered, "capacity": offered}})
