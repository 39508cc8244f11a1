"""Which namespaces a Queue takes pods from. Admission cannot check that, since it sees only the pod's own namespace.

A Queue that the label of some namespaces names takes pods only from these, unless it is shared. One that is neither
named nor shared follows its parent, whose quota it spends. The default queue is open, whoever names it, because the
namespaces without a queue have no other.
"""

from collections.abc import Collection, Container, Iterable

from dra_scheduling.basics.mappings import exchange, move_member
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE, QUEUE_LABEL
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.namespaces import NAMESPACE_QUEUE_LABEL, Namespace
from dra_scheduling.queues.tree_repair import DEEPEST

QUEUE_NOT_ALLOWED = "QueueNotAllowed"
ALL_QUEUES = "*"
MOST_REMEMBERED = 65_536
Question = tuple[str, str]
"""A queue, and a namespace that wants to use it."""
CLOSED_REMEDY = f"name another one in the label {QUEUE_LABEL}, or have an administrator add it to tenants.sharedQueues"


class QueueAccess:
    """The labels of namespaces and the parents of Queues. After a change of either, call `revise`."""

    def __init__(self, tenant_label: str = NAMESPACE_QUEUE_LABEL, shared: Collection[str] = ()) -> None:
        self.shared, self.tenant_label = shared, tenant_label
        """The policy for tenants allows the queue in this label, so it names one too. Set it before any namespace."""
        self.is_on = False
        """While this is false, all queues are open."""
        self._named: dict[str, set[str]] = {}
        self._naming: dict[str, set[str]] = {}
        self._parents: dict[str, str] = {}
        self._open, self._closed = set[Question](), set[Question]()
        """The answers that were given. They spare most changes a look at all pods."""
        self._has_forgotten = True

    def set_namespace(self, name: str, namespace: Namespace | None) -> bool:
        """Take over a namespace, or with None forget it; return whether it names other queues than before."""
        labels = namespace.metadata.labels if namespace else {}
        now = {labels.get(key, "") for key in (NAMESPACE_QUEUE_LABEL, self.tenant_label)} - {"", DEFAULT_QUEUE}
        before = exchange(self._named, name, now or None) or set()
        for queue in before - now:
            move_member(self._naming, name, queue, None)
        for queue in now - before:
            move_member(self._naming, name, None, queue)
        return before != now

    def set_queue(self, name: str, queue: Queue | None) -> bool:
        """Take over a Queue, or with None forget it; return whether it is new, gone or moved."""
        parent = queue.spec.parent_queue if queue else None
        return exchange(self._parents, name, parent) != parent

    def revise(self) -> Container[Question] | None:
        """Return the questions to which the answer was "closed" so far; None if no answer has changed."""
        self.is_on = bool(self._naming and self._parents) and ALL_QUEUES not in self.shared
        is_same = all(map(self._is_closed, self._closed)) and not any(map(self._is_closed, self._open))
        if is_same and not (self.is_on and self._has_forgotten):
            self._has_forgotten = not self.is_on
            return None
        before, self._open, self._closed, self._has_forgotten = self._closed, set(), set(), not self.is_on
        return before

    def namespaces_of(self, queue: str) -> Collection[str]:
        """Return the only namespaces that may use the queue; none if it is open to all."""
        for _ in range(DEEPEST if self.is_on else 0):
            if queue in self.shared or queue == DEFAULT_QUEUE:
                break
            if queue in self._naming:
                return self._naming[queue]
            if not (queue := self._parents.get(queue, "")):
                break
        return ()

    def is_closed(self, queue: str, namespace: str) -> bool:
        """Whether the queue takes no pods from the namespace."""
        if not self.is_on or (question := (queue, namespace)) in self._open:
            return False
        if len(self._open) >= MOST_REMEMBERED:
            # Users can make up any number of names.
            self._open, self._has_forgotten = set(), True
        is_closed = self._is_closed(question)
        (self._closed if is_closed else self._open).add(question)
        return is_closed

    def refusal(self, queue: str, namespace: str) -> Refusal | None:
        """Return why the queue takes no pods from the namespace, or None. It names no other namespace."""
        if not self.is_closed(queue, namespace):
            return None
        message = f"{closed_text(queue, namespace)}: {CLOSED_REMEDY}"
        return Refusal(reason=QUEUE_NOT_ALLOWED, message=message, wake=ClusterEvent.QUEUES | ClusterEvent.POD)

    def _is_closed(self, question: Question) -> bool:
        queue, namespace = question
        allowed = self.namespaces_of(queue)
        return bool(allowed) and namespace not in allowed


def closed_text(queue: str, namespace: str) -> str:
    """Return that the queue takes no pods from the namespace."""
    return f"queue {queue} belongs to other namespaces than {namespace}"


def restricted_queues(
    namespaces: Iterable[Namespace],
    queues: Collection[Queue],
    shared: Collection[str] = (),
    tenant_label: str = NAMESPACE_QUEUE_LABEL,
) -> dict[str, list[str]]:
    """Return the Queues that take pods only from some namespaces, each with these, all in the order of their names."""
    access = QueueAccess(tenant_label, shared)
    for namespace in namespaces:
        access.set_namespace(namespace.name, namespace)
    for queue in queues:
        access.set_queue(queue.name, queue)
    access.revise()
    names = sorted(queue.name for queue in queues)
    return {name: sorted(allowed) for name in names if (allowed := access.namespaces_of(name))}
