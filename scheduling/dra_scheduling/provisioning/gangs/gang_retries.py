"""Other ways to plan a gang whose early members took what later ones needed: a host, a domain or a limit."""

from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from math import inf
from typing import NamedTuple

from dra_scheduling.basics.requirements import HOSTNAME_LABEL, ZONE_LABEL
from dra_scheduling.fit.plugins.inter_pod_affinity import AffinityDomains
from dra_scheduling.provisioning.pending_pod import PendingPod

MOST_SIZES = 8
MOST_PROMOTED = 3


class PlanRetry(NamedTuple):
    """How an attempt differs from the first."""

    promoted: tuple[Hashable, ...] = ()
    """The groups of pods that go first."""
    is_on_new_nodes: bool = False
    domain: tuple[str, str] | None = None
    """A label and its value, for the members that are `tied`."""
    tied: frozenset[PendingPod] = frozenset()
    size: float = inf


def other_hosts(pods: Sequence[PendingPod], domains: Callable[[str], Iterable[str]]) -> Iterator[PlanRetry]:
    """Yield attempts for members that follow the first one by affinity, or by a shared claim or volume."""
    terms = {one.identity: one for pod in pods for one in pod.domains if isinstance(one, AffinityDomains)}
    tied: dict[str, set[PendingPod]] = {}
    for identity, term in terms.items():
        tied.setdefault(term.key, set()).update(
            pod for pod in pods if term.selects(pod.pod) or any(one.identity == identity for one in pod.domains)
        )
    if sharing := [pod for pod in pods if pod.shared_claims or pod.has_storage]:
        tied.setdefault(ZONE_LABEL, set()).update(sharing)
    for key, members in tied.items():
        for value in () if key == HOSTNAME_LABEL else domains(key):
            yield PlanRetry(domain=(key, value), tied=frozenset(members))
    if tied:
        yield PlanRetry(is_on_new_nodes=True)


def smaller_sizes(sizes: Iterable[float]) -> list[float]:
    """Return some of the sizes below the largest, in descending order and down to the smallest."""
    below = sorted(set(sizes))[:-1]
    count = min(len(below), MOST_SIZES)
    return [below[step * (len(below) - 1) // max(count - 1, 1)] for step in reversed(range(count))]
