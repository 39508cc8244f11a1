"""How many pods of one class each node and each domain holds, kept between gangs.

The figures follow the ranking of the class, also through rollbacks. So a gang costs the nodes that changed.
"""

from bisect import bisect_left, bisect_right, insort
from collections.abc import Callable, Collection, Iterator

from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.gangs.node_room import NodeRoom, PodRoom
from dra_scheduling.gangs.topology_domains import DomainPath, path_of


class RoomTree:
    """The room of the domains of one topology. Domains without room are left out."""

    def __init__(self, stale: Collection[str]) -> None:
        self.stale = set(stale)
        self.rooms: dict[DomainPath, int] = {}
        self._nodes: dict[str, tuple[DomainPath, int]] = {}
        self._children: dict[DomainPath, list[tuple[int, DomainPath]]] = {}

    def put(self, node: str, path: DomainPath, pods: int) -> None:
        """Count a node in its narrowest domain and all above it."""
        former, before = self._nodes.pop(node, (path, 0))
        if pods:
            self._nodes[node] = path, pods
        if former == path:
            self._add(path, pods - before)
        else:
            self._add(former, -before)
            self._add(path, pods)

    def next_child(self, parent: DomainPath, after: tuple[int, DomainPath]) -> tuple[int, DomainPath] | None:
        """Return room and path of the child that comes next in this order."""
        children = self._children.get(parent, ())
        place = bisect_right(children, after)
        return children[place] if place < len(children) else None

    def best_fit(self, path: DomainPath, depth: int, pods: int) -> DomainPath:
        """Return a domain below `path`: at each level the fullest that holds the pods, or else the roomiest."""
        while len(path) < depth and (children := self._children.get(path)):
            path = children[bisect_left(children, (min(pods, children[-1][0]), ()))][1]
        return path

    def _add(self, path: DomainPath, pods: int) -> None:
        while path and pods:
            siblings, before = self._children.setdefault(path[:-1], []), self.rooms.pop(path, 0)
            if before:
                del siblings[bisect_left(siblings, (before, path))]
            if before + pods:
                self.rooms[path] = before + pods
                insort(siblings, (before + pods, path))
            elif not siblings:
                del self._children[path[:-1]]
            path = path[:-1]


def fullest_first(tree: Callable[[], RoomTree], below: DomainPath, depth: int, pods: int) -> Iterator[DomainPath]:
    """Yield the domains of a depth that hold the pods, at each level the fullest first.

    `tree` is called after each domain, since the caller tries it and rolls back in between.
    """
    if len(below) >= depth:
        yield below[:depth]
        return
    after: tuple[int, DomainPath] = (pods, ())
    while child := tree().next_child(below, after):
        after = child
        yield from fullest_first(tree, child[1], depth, pods)


class ClassRoom:
    """The room for one class, computed when first asked for. The ranking of the class must be up to date."""

    def __init__(self, cluster: Cluster, pod_class: PodClass, shared: frozenset[int]) -> None:
        self._cluster, self._ranking = cluster, pod_class.ordered.ranking
        self.bounds = NodeRoom(cluster, pod_class, shared)
        self._rooms: dict[str, PodRoom] = {}
        self._trees: dict[tuple[str, ...], RoomTree] = {}

    def __len__(self) -> int:
        return len(self._rooms) * (1 + len(self._trees))

    def forget(self, nodes: Collection[str]) -> None:
        """Forget the figures of nodes that have changed."""
        for node in nodes:
            self._rooms.pop(node, None)
        for tree in self._trees.values():
            tree.stale.update(nodes)

    def on(self, node: str) -> PodRoom:
        """Return the room of a node that takes the class."""
        room = self._rooms.get(node)
        if room is None:
            room = self._rooms[node] = self.bounds.on(self._cluster.nodes[node])
        return room

    def tree(self, labels: tuple[str, ...]) -> RoomTree:
        """Return the room of the domains that these labels form."""
        fits = self._ranking.fits
        tree = self._trees.get(labels)
        if tree is None:
            tree = self._trees[labels] = RoomTree(fits)
        for node in tree.stale:
            tree.put(node, path_of(self._cluster, labels, node), self.on(node).pods if node in fits else 0)
        tree.stale.clear()
        return tree


def room_of(cluster: Cluster, pod_class: PodClass, shared: frozenset[int]) -> ClassRoom:
    """Return the room that is kept with the class. `shared` is as for `NodeRoom`."""
    found = pod_class.ordered.followers.get(shared)
    if not isinstance(found, ClassRoom):
        found = pod_class.ordered.followers[shared] = ClassRoom(cluster, pod_class.local or pod_class, shared)
    return found
