"""Nobody is placed on a node that reports a fault, and nobody is evicted for one that has not lasted."""

from collections.abc import Iterator

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books

LASTING_SECONDS = 59
"""A minute, by a condition's time in whole seconds."""


def node_fault_violations(books: Books, event: ev.Event) -> Iterator[tuple[str, str]]:
    """Yield what is wrong with an event that the books do not have yet."""
    if isinstance(event, ev.Bound) and event.node in books.nodes and books.nodes[event.node].fault:
        if not books.pods[event.pod].gang.workload.is_rivals:
            yield "device", f"{event.pod} is bound to {event.node}, which reports a fault"
    elif isinstance(event, ev.Evicted) and event.reason == ev.FAULTY:
        pod = books.pods[event.pod]
        fault = books.nodes[pod.node].fault
        if fault and not books.has_tainted_gpu(pod) and books.now - fault[1] < LASTING_SECONDS:
            yield "right", f"{event.pod} is evicted for a fault of {pod.node} that has not lasted for a minute"
