"""Small plans with a service, which the tests of the histories and of the soak both play."""

from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.plans import INFERENCE, TRAIN, Plan, Step, Wish

CHAT = Wish("chat", "Deployment", "a", "", gpus=2, size=2, warm_up=10, surge=1)
GROUPS = CHAT._replace(kind="LWS", gpus=1, copies=2)
OWNER = Wish("owner", "Pod", "b", gpus=4)
ROLL = Step(50, "roll", "chat")


def plan(*wishes: Wish, steps: tuple[Step, ...] = ()) -> Plan:
    """Return two nodes, two queues with the quota for one each, and a workload every 100 seconds."""
    nodes, queues = (NodeSet("n0", 4), NodeSet("n1", 4, has_dra=True)), (QueueSet("a", 4), QueueSet("b", 4))
    submits = (Step(20 + 100 * index, "submit", one.name) for index, one in enumerate(wishes))
    return Plan(nodes, queues, wishes, tuple(sorted((*submits, *steps))), optional_classes=(TRAIN, INFERENCE))


AT_QUOTA = plan(CHAT, steps=(ROLL,))
BEFORE_NOTEBOOK = plan(GROUPS, OWNER, Wish("book", "Notebook", "a", "build", gpus=4))
