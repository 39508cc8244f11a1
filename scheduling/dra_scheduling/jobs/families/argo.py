"""Argo Workflows."""

from dra_scheduling.jobs.families.family import GroupedBy, Kinds, OwnerKind, WorkloadFamily


class Argo(WorkloadFamily):
    """Each step is a job of its own. One whose pod is deleted ends in Error, so no replacement is counted on.

    A `retryStrategy` for errors would bring it back, but only the metadata of a Workflow is watched.
    """

    kinds: Kinds = (OwnerKind("argoproj.io", "Workflow", GroupedBy.POD, "workflows", ("v1alpha1",), is_relayed=True),)
