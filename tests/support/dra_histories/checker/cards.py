"""Follows the physical cards of nodes whose device plugin and DRA driver both hand them out."""

from collections.abc import Iterator

from dra_histories.checker import events as ev

WAYS = PLUGIN, BOTH, DRA = "plugin", "both", "DRA"


def in_way(node: ev.NodeSet, way: str) -> ev.NodeSet:
    return node._replace(way=way, has_dra=way != PLUGIN, tainted=node.tainted if way != PLUGIN else ())


class Cards:
    """A plugin knows only the cards that it has given out itself, and here it always makes the worst choice."""

    def __init__(self) -> None:
        self._nodes: dict[str, ev.NodeSet] = {}
        self._asked: dict[str, float] = {}
        self._held: dict[str, tuple[str, str, set[str]]] = {}
        """By pod: its node, who has served it, and its cards."""

    def see(self, event: ev.Event) -> Iterator[tuple[str, str]]:
        match event:
            case ev.NodeSet():
                self._nodes[event.name] = event
            case ev.Created():
                self._asked[event.pod] = event.gpus
            case ev.Gone():
                self._held.pop(event.pod, None)
            case ev.Bound() if (node := self._nodes.get(event.node)) and node.way:
                yield from self._bind(event, node)

    def _bind(self, pod: ev.Bound, node: ev.NodeSet) -> Iterator[tuple[str, str]]:
        of_plugin, of_dra = (self._given(node.name, one) for one in (PLUGIN, DRA))
        if pod.devices:
            way, cards, in_use = DRA, {one.partition("-mig-")[0] for one in pod.devices}, of_plugin
        else:
            unknown = [one for index in range(node.gpus) if (one := f"gpu-{index}") not in of_plugin]
            unknown.sort(key=lambda one: one not in of_dra)
            way, cards, in_use = PLUGIN, set(unknown[: int(self._asked[pod.pod])]), of_dra
        self._held[pod.pod] = node.name, way, cards
        if twice := cards & in_use:
            yield "device", f"{pod.pod} gets {min(twice)} of {node.name} from {way}, which a pod has the other way"

    def _given(self, node: str, way: str) -> set[str]:
        return {card for *place, cards in self._held.values() if place == [node, way] for card in cards}
