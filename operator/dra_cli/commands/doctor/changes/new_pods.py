"""Changes in what admission does to the next pods of the present workloads: who takes them, and what is refused."""

from collections.abc import Iterable, Iterator
from functools import partial

from msgspec.structs import replace

from dra_cli.commands.doctor.changes.outlook import ChangedMeaning, Outlook
from dra_cli.commands.install.admission import FRACTIONS_POLICY, TENANTS_POLICIES
from dra_cli.commands.install.run import documents_of
from dra_cli.commands.install.scheduler_names import set_scheduler_names
from dra_cli.emulation.validating_policy import ValidatingPolicy
from dra_cli.manifests.shipped_files import OPERATOR
from dra_cli.sources.live_workloads import LiveWorkload, plural_of
from dra_cli.sources.opt_in_policy import compact_json, set_variables
from dra_kube.api import Json
from dra_scheduling.jobs.opt_in import OptIn
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.metadata.fractions import FractionRequest, fraction_request, with_fraction_claim
from dra_scheduling.model.metadata.guest_pods import is_guest
from dra_scheduling.model.namespaces import EXEMPT_LABEL, NAMESPACE_QUEUE_LABEL
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read_as, write, write_value

SINCE = (0, 32)
TENANTS = TENANTS_POLICIES[0]
REFUSING = (TENANTS, FRACTIONS_POLICY)
"""The validating policies that can refuse a new workload."""
_SHARED = compact_json(["", DEFAULT_QUEUE]), compact_json([""])
"""How an older policy for tenants begins its list of queues, with its default of shared ones and with none."""
_KEEP_SCHEDULER = (
    f"label their namespace {EXEMPT_LABEL}=true, or install with optIn.allDevices=false (--no-all-devices)"
)
_AVOID_REFUSAL = (
    "change them first; running pods stay. For a tenant, you can also add the queue to tenants.sharedQueues, or "
    "install with tenants.enabled=false (--no-tenants)"
)


def _is_ours_already(found: Outlook, workload: LiveWorkload) -> bool:
    pod, terms, names = read_as(Pod, workload.pod), found.admission.terms, found.chosen.scheduler_name
    if terms is not None:
        pod = OptIn(found.namespaces, names, replace(terms, fractions=False, tenants=False)).admitted(pod)
    return pod.spec.scheduler_name in names


def _taken_over(found: Outlook, *, as_guests: bool) -> set[str]:
    pods = (found.next_pod(one) for one in found.workloads if not _is_ours_already(found, one))
    taken = (pod for pod in pods if pod.spec.scheduler_name in found.chosen.scheduler_name)
    return {pod.metadata.namespace for pod in taken if is_guest(pod) == as_guests}


def _new_tenants(found: Outlook) -> Iterator[str]:
    if TENANTS not in found.admission.validating:
        yield from (f"{name} (queue {one.queue})" for name, one in found.namespaces.items() if one.queue)


def refusals(found: Outlook) -> Iterator[ChangedMeaning]:
    """Yield a change for each reason for which the policies would refuse a workload that they admit today."""
    present = list(map(ValidatingPolicy, found.admission.validating.values()))
    ahead = list(map(ValidatingPolicy, _policies_ahead(found)))
    namespaces = {name: write(namespace) for name, namespace in found.namespaces.items()}
    refused: dict[str, set[str]] = {}
    for workload in found.workloads:
        namespace = namespaces.get(workload.namespace, {"metadata": {}})
        if reasons := _reasons(ahead, workload.top, _admitted(found, workload), namespace):
            for reason in reasons - _reasons(present, workload.top, workload.pod, namespace):
                refused.setdefault(reason, set()).add(workload.name)
    for reason, names in sorted(refused.items()):
        yield ChangedMeaning(SINCE, partial(_these, names), f"admission refuses {{}}: {reason}", _AVOID_REFUSAL)


def _these(names: set[str], _: Outlook) -> set[str]:
    return names


def _policies_ahead(found: Outlook) -> Iterator[Json]:
    installed = found.admission.validating
    for policy in documents_of(OPERATOR):
        if policy["kind"] != "ValidatingAdmissionPolicy" or (name := policy["metadata"]["name"]) not in REFUSING:
            continue
        if name == TENANTS and name in installed:
            # It has the administrator's values, which the upgrade keeps. Only that default changes.
            spec = installed[name]["spec"]
            variables = [one | {"expression": one["expression"].replace(*_SHARED)} for one in spec.get("variables", ())]
            yield {"spec": spec | {"variables": variables}}
        else:
            set_scheduler_names(policy, found.chosen.scheduler_name)
            set_variables(policy, {"tenantLabel": found.tenant_label})
            yield policy


def _admitted(found: Outlook, workload: LiveWorkload) -> Json:
    """Return the next pod with those mutations that the validating policies read."""
    pod = found.next_pod(workload)
    is_mutated = found.admission.terms_ahead is not None and pod.spec.scheduler_name in found.chosen.scheduler_name
    if is_mutated and isinstance(request := fraction_request(pod), FractionRequest):
        pod = with_fraction_claim(pod, request)
    claims = list(map(write_value, pod.spec.resource_claims))
    return {
        "metadata": workload.pod["metadata"] | {"annotations": pod.metadata.annotations},
        "spec": workload.pod["spec"] | {"schedulerName": pod.spec.scheduler_name, "resourceClaims": claims},
    }


def _reasons(policies: Iterable[ValidatingPolicy], top: Json, pod: Json, namespace: Json) -> set[str]:
    created = [("", "pods", pod)]
    if top["kind"] != "Pod":
        created.append((top["apiVersion"].rpartition("/")[0], plural_of(top["kind"]), top))
    return {reason for policy in policies for request in created for reason in policy.refusals(*request, namespace)}


ADMISSION_CHANGES = (
    ChangedMeaning(
        SINCE,
        _new_tenants,
        "namespace {} is a tenant: its workloads may use no other queue, and its GPU pods no other scheduler",
        f"remove its label {NAMESPACE_QUEUE_LABEL}, or install with tenants.enabled=false (--no-tenants)",
    ),
    ChangedMeaning(
        SINCE,
        partial(_taken_over, as_guests=True),
        "in namespace {}, new GPU pods become guests of this scheduler, which a team can evict to get its quota",
        f"give them a queue with a quota, {_KEEP_SCHEDULER}",
    ),
    ChangedMeaning(
        SINCE,
        partial(_taken_over, as_guests=False),
        "in namespace {}, new GPU pods come to this scheduler without naming it, and count against their queue",
        f"label their namespace {EXEMPT_LABEL}=true",
    ),
)
