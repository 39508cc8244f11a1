"""Nodes that have already pulled the images of a pod start it sooner."""

from dra_scheduling.fit.rule import Rule, RuleView, Wanted
from dra_scheduling.fit.scoring.profiles import RuleScore
from dra_scheduling.model.pods import Pod


class ImageLocality(Rule[None]):
    """Prefers nodes with the pod's images; the more, the larger they are and the more nodes have them."""

    name = "ImageLocality"
    holds_for_group = True  # Pods that it scores for are ranked by `SignatureIndex.apart`.

    def signature(self, pod: Pod, view: RuleView) -> object:
        """Return the scores that the images can give, so that images which change no score split no class."""
        return view.images.signature(_images_of(pod)) if view.images else None

    def prepare(self, _: Wanted, __: RuleView) -> None:
        """Return None: the rule refuses no host."""

    def score(self, wanted: Wanted, view: RuleView) -> RuleScore | None:
        """Return a score from 0 to 100, None if it is 0 on all nodes."""
        if self.signature(wanted.pod, view) is None:
            return None
        worth, pulled = view.images.worth(_images_of(wanted.pod)), view.images.pulled
        return RuleScore(
            count=lambda node: worth.score(pulled.get(node.state.place.name, ())),
            weight=1,
            normalization=None,
            is_default=True,
        )


def _images_of(pod: Pod) -> tuple[str, ...]:
    spec = pod.spec
    mounted = [volume.image.reference for volume in spec.volumes if volume.image is not None]
    return (*[one.image for one in spec.init_containers + spec.containers], *mounted)
