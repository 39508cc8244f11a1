"""Does an administrator's chores with the requests that kubectl sends."""

from contextlib import suppress

from dra_apiserver.statuses import StatusError
from dra_histories.manifests import PRODUCT, queue_object
from dra_histories.plans import Step
from dra_soak.chores.chore_plans import MODEL, OMIT, SHORT_PATCH, TYPO
from dra_soak.world import SoakWorld

RETRY_SECONDS = 5.0


def empty_node(world: SoakWorld, node: str) -> None:
    """Evict the pods of a cordoned node, and try again for those that a budget keeps."""
    pods = [one for one in world.pods.values() if one.node == node and one.is_active]
    if pods and world.books.nodes[node].is_cordoned:
        for pod in pods:
            with suppress(StatusError):
                world.evict(pod)
        world.after(RETRY_SECONDS, empty_node, world, node)


def patch_queue(world: SoakWorld, step: Step) -> None:
    """Send a merge patch. The history gets what the manual says is in force after it, so no mistake."""
    queue = world.books.queues[step.target]
    if step.verb == TYPO:
        entry = {"name": MODEL, "nodeSelector": {PRODUCT: "h10"}, "quota": queue.quota}
    elif step.verb == OMIT:
        if not world.books.used(queue):
            return
        entry = {"name": MODEL}
    else:
        queue = queue._replace(quota=step.number, models=(queue.terms(MODEL)._replace(quota=step.number),))
        (whole,) = queue_object(queue)["spec"]["deviceResources"]
        entry = {"name": MODEL, "quota": step.number} if step.verb == SHORT_PATCH else whole
        world.note(queue)
    # Beside a quota of `gpu`, a mistake in the model's would cost nothing.
    world.stored.patch(queue_object(queue), {"spec": {"deviceResources": [entry], "resources": None}})
