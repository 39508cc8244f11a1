"""What an autoscaler must not be shown for long: demand over a limit, and marks that differ from the holds."""

from collections.abc import Iterator

from dra_histories.checker.books import Books, gpus
from dra_soak.checker.records import all_holds
from dra_soak.stored import Stored

SCALE_DOWN_DISABLED = "cluster-autoscaler.kubernetes.io/scale-down-disabled"
MARKS = {SCALE_DOWN_DISABLED, "karpenter.sh/do-not-disrupt", "dra-scheduler.dev/held"}
KEPT_BY_USER = "example.com/kept"
"""On a node whose `scale-down-disabled` is a user's."""


def asking_pods(stored: Stored, books: Books) -> dict[str, dict]:
    """Return by name the pods for which autoscalers buy nodes."""
    return {
        name: pod
        for (_, name), pod in stored.of("Pod").items()
        if name in books.pods
        and not (books.pods[name].node or books.pods[name].is_leaving or pod["status"].get("nominatedNodeName"))
        and ("PodScheduled", "Unschedulable")
        in {(one["type"], one.get("reason")) for one in pod["status"].get("conditions", ())}
    }


def excess_demand(stored: Stored, books: Books) -> Iterator[tuple[str, str]]:
    # What a share or a partition costs depends on the device that it gets.
    asking = [books.pods[name] for name in asking_pods(stored, books) if books.pods[name].made.gpus >= 1]
    for queue in books.queues.values():
        if gpus(books.below(queue, asking)) > max(queue.limit - books.used(queue), 0):
            yield "demand", f"the pods of queue {queue.name} ask for more than its limit"


def wrong_marks(stored: Stored, books: Books, *, is_autoscaled: bool) -> Iterator[tuple[str, str]]:
    """Without an autoscaler no mark is missed, so that a HoldSet that is left over shows as the leak that it is."""
    holds = (one for one in all_holds(stored) if one["kind"] not in {"cooldown", "quota"})
    held = {one["node"] for one in holds if not one.get("reservation", {}).get("isEmptied")}
    for (_, name), node in stored.of("Node").items():
        annotations = node["metadata"].get("annotations", {})
        wanted = MARKS if name in held else {SCALE_DOWN_DISABLED} if KEPT_BY_USER in annotations else set()
        if is_autoscaled and (lacking := wanted - annotations.keys()):
            yield "mark", f"node {name} lacks {min(lacking)}"
        # No HoldSet shows that a machine is held for a gang, or has the rest of one.
        is_awaited = stored.get("NodeClaim", "", name) and (held or not all(one.node for one in books.pods.values()))
        if (MARKS - wanted) & annotations.keys() and not is_awaited:
            yield "mark", f"node {name} stays marked without a hold"
