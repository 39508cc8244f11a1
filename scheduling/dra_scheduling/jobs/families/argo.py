"""Argo Workflows."""

from dra_scheduling.jobs.families.family import GroupedBy, Kinds, OwnerKind, WorkloadFamily


class Argo(WorkloadFamily):
    """Workflows, each step a job of its own. One whose pod is deleted ends in Error, so it counts as not replaced.

    A `retryStrategy` for errors would bring it back, but only the metadata of a Workflow is watched.
    """

    kinds: Kinds = (
        OwnerKind(
            "argoproj.io", "Workflow", GroupedBy.POD, "workflows", ("v1alpha1",), is_relayed=True, has_relatives=True
        ),
    )
