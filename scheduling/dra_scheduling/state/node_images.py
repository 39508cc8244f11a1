"""Which images nodes have pulled, and what that is worth to a pod. Source: kube-scheduler's ImageLocality."""

from collections.abc import Iterable
from typing import NamedTuple

from dra_scheduling.basics.mappings import count_member, keep_bounded
from dra_scheduling.model.pods import ContainerImage, Node
from dra_scheduling.state.change_log import ChangeLog

MIB = 2**20
LEAST_BYTES = 23 * MIB
MOST_BYTES_PER_IMAGE = 1000 * MIB
BEST_SCORE = 100
MOST_TABULATED = 4
KEPT_WORTHS = 4096


class ImageWorth(NamedTuple):
    """What the images of a pod are worth, in bytes scaled by the share of nodes that have them.

    `common` is the sum for images that every node has, and `partial` has those that only some have.
    """

    images: int
    common: int
    partial: tuple[tuple[str, int], ...]

    def score(self, pulled: tuple[str, ...]) -> int:
        """Return the score of a node that has the images of these names, 0 to 100."""
        return self._scaled(sum(size for name, size in self.partial if name in pulled))

    def signature(self) -> object:
        """Return all scores that nodes can get, None if they are all 0.

        The sizes change with every pull and every new node. The scores seldom do, so pods keep their class.
        """
        if len(self.partial) > MOST_TABULATED:
            return self
        sums = [0]
        for _, size in self.partial:
            sums += [one + size for one in sums]
        scores = [self._scaled(one) for one in sums]
        return ([name for name, _ in self.partial], scores) if any(scores) else None

    def _scaled(self, size: int) -> int:
        most = MOST_BYTES_PER_IMAGE * self.images
        return BEST_SCORE * max(min(self.common + size, most) - LEAST_BYTES, 0) // (most - LEAST_BYTES)


class NodeImages:
    """The images of all nodes. A node costs one reference for each name; the names themselves are shared."""

    def __init__(self, changes: ChangeLog) -> None:
        self._changes = changes
        self._images: dict[str, tuple[ContainerImage, ...]] = {}
        self._nodes_by_size: dict[str, dict[int, int]] = {}
        self._signatures: dict[tuple[str, ...], object] = {}
        self.pulled: dict[str, tuple[str, ...]] = {}
        """The names of images by node."""

    def __bool__(self) -> bool:
        """Whether any node reports an image."""
        return bool(self._nodes_by_size)

    def apply(self, node: Node) -> None:
        """Take over the images of a node. They change only scores, so no pending pod has to be woken."""
        before, images = self._images.get(node.name), node.status.images
        if before != images:
            self.remove(node.name)
            sizes = _sizes(images)
            self.pulled[node.name] = tuple(sizes)
            for name, size in sizes.items():
                count_member(self._nodes_by_size, name, size, 1)
            if before is not None:
                self._changes.changed(node.name)
        self._images[node.name] = images

    def remove(self, node: str) -> None:
        """Forget a node."""
        self._signatures.clear()
        self.pulled.pop(node, None)
        for name, size in _sizes(self._images.pop(node, ())).items():
            count_member(self._nodes_by_size, name, size, -1)

    def worth(self, images: tuple[str, ...]) -> ImageWorth:
        """Return what these images of a pod are worth. Where nodes disagree on a size, the largest counts."""
        common, partial = 0, dict[str, int]()
        for name in map(_with_tag, images):
            if counts := self._nodes_by_size.get(name):
                share = sum(counts.values()) / len(self._images)
                if share == 1:
                    common += max(counts)
                else:
                    partial[name] = partial.get(name, 0) + int(max(counts) * share)
        return ImageWorth(len(images), common, tuple(partial.items()))

    def signature(self, images: tuple[str, ...]) -> object:
        """Return the signature of their worth, which is kept until a node's images change."""
        if images not in self._signatures:
            keep_bounded(self._signatures, images, self.worth(images).signature(), KEPT_WORTHS)
        return self._signatures[images]


def _sizes(images: Iterable[ContainerImage]) -> dict[str, int]:
    return {name: image.size_bytes for image in images for name in image.names}


def _with_tag(image: str) -> str:
    return image if ":" in image.rpartition("/")[2] else f"{image}:latest"
