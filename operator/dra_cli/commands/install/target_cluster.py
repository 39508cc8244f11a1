"""What `dra install` asks the cluster: whose CRDs it has, and whether it can take the admission policies."""

import asyncio
import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

from dra_access.errors import NoAccessError
from dra_access.kubeconfig import find_context
from dra_cli.manifests.shipped_files import OWNER_NAMES, other_owner, owner_of
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.helm_releases import HelmRelease, release_in
from dra_cli.sources.live_cluster import LiveCluster
from dra_cli.sources.opt_in_policy import POLICIES, terms_in_force
from dra_kube.api import Json
from dra_kube.errors import ApiError
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.jobs.opt_in_terms import DEFAULT_OPT_IN, OptInTerms
from dra_scheduling.model.metadata.own_label import PROJECT

DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
MUTATING_POLICY = "MutatingAdmissionPolicy"
COMPONENT = "app.kubernetes.io/component"
NETWORK_POLICY = "dra-scheduler-metrics"


class TargetCluster(NamedTuple):
    """The cluster that the manifests are for. `owners` has, by name, the CRDs that another program has installed."""

    owners: Mapping[str, str] = {}
    has_mutating_policies: bool = True
    warning: str = ""
    opt_in: OptInTerms = DEFAULT_OPT_IN
    release: HelmRelease | None = None
    """Which may adopt what a trial leaves. Unasked, a mark could take them from a release of another name."""
    network_policy: str = ""
    """The administrator's own for the operator's pods. Policies add up, so ours would open what it closes."""


def note(subject: str, message: str) -> None:
    """Tell the user something about the cluster, beside the manifests."""
    sys.stderr.write(f"{InputProblem('cluster', subject, '', message)}\n")


def examine_target(
    context: str | None, kubeconfig: str | None, definitions: Sequence[str], namespace: str
) -> TargetCluster:
    """Return what the cluster has of these CRDs. Raises `UnusableInputError` if a named one cannot be asked."""
    try:
        find_context(kubeconfig, context)
        return asyncio.run(_examine(ExaminedCluster(LiveCluster(context, kubeconfig)), definitions, namespace))
    except (NoAccessError, ApiError, UnusableInputError) as error:
        cause = f"not asked ({error.problems[0].message if isinstance(error, UnusableInputError) else error})"
        if not definitions:
            return TargetCluster(warning=cause)
        message = f"{cause}, {_risk(definitions, 'Give `dra` the --context or --kubeconfig that kubectl gets, or add')}"
        # Scripts print the manifests into files without access to a cluster. kubectl could apply nothing there either.
        if not (kubeconfig or context):
            return TargetCluster(warning=message)
        raise UnusableInputError(InputProblem("cluster", "", "", message)) from error


def unasked_target(definitions: Sequence[str]) -> TargetCluster:
    """Return any cluster. Raises `UnusableInputError` if there are CRDs that might be another program's there."""
    if definitions:
        raise UnusableInputError(InputProblem("--offline", "", "", f"no cluster is asked, {_risk(definitions, 'Add')}"))
    return TargetCluster()


def _risk(definitions: Sequence[str], advice: str) -> str:
    owners = sorted({owner_of(name.partition(".")[2]) for name in definitions})
    names = " or ".join(OWNER_NAMES[one] for one in owners)
    without, replace = (" ".join(f"--{flag} {one}" for one in owners) for flag in ("without", "replace"))
    return f"so CRDs of {names} might be replaced. {advice} `{without}` to leave them out, or `{replace}` to print them"


async def serves_mutating_policies(cluster: ExaminedCluster) -> bool:
    """Whether the server has MutatingAdmissionPolicy, as it does since Kubernetes 1.36. Raises `ApiError`."""
    return any(one["kind"] == MUTATING_POLICY for one in (await cluster.find(POLICIES) or {}).get("resources", ()))


async def _examine(cluster: ExaminedCluster, definitions: Sequence[str], namespace: str) -> TargetCluster:
    installed = {name: one for name in definitions if (one := await cluster.find(f"{DEFINITIONS}/{name}"))}
    owners = {name: owner for name, one in installed.items() if (owner := other_owner(one))}
    terms = release = None
    # A user who may not read the policy cannot apply it either.
    with suppress(ApiError):
        terms = terms_in_force(cluster.live)
    with suppress(ApiError):
        release = await release_in(cluster, namespace)
    guard = ""
    with suppress(ApiError):
        listed = await cluster.items(f"/apis/networking.k8s.io/v1/namespaces/{namespace}/networkpolicies")
        guard = next((policy["metadata"]["name"] for policy in listed if _guards_operator(policy)), "")
    is_served = await serves_mutating_policies(cluster)
    return TargetCluster(owners, is_served, opt_in=terms or DEFAULT_OPT_IN, release=release, network_policy=guard)


def _guards_operator(policy: Json) -> bool:
    """Whether somebody else's NetworkPolicy may select pods of the operator. The chart asks the same."""
    labels = policy["spec"].get("podSelector", {}).get("matchLabels", {})
    selects = all(value == PROJECT or key == COMPONENT for key, value in labels.items())
    return selects and "Ingress" in policy["spec"]["policyTypes"] and policy["metadata"]["name"] != NETWORK_POLICY
