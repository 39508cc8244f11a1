"""What the cluster has in place of a label or a device that a pod asks for. Its user may not list either."""

import re
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import suppress
from difflib import get_close_matches
from itertools import takewhile
from operator import eq

from dra_reports.waits.phrases import models_named
from dra_scheduling.allocation.claims.validation import class_selector_texts, selector_texts
from dra_scheduling.basics.mappings import keep_bounded
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.basics.requirements import FORMER_NAMES, REGION_LABEL, ZONE_LABEL
from dra_scheduling.basics.short_texts import LONGEST_NAME, shortened
from dra_scheduling.charges.device_measure import alternatives_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.device_criteria import Selection, selection
from dra_scheduling.devices.product_names import MODEL_LABELS, device_model
from dra_scheduling.gangs.empty_nodes import MOST_KEPT, selected_devices
from dra_scheduling.model.crds.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.model.pods import Pod
from kube_cel import CompileError

MOST_LISTED, SIMILAR = 3, 0.8
_LOOK_ALIKE = str.maketrans("oi", "01")


def names_hardware(key: str) -> bool:
    """Whether anybody may be told the values of a label. Those of other labels may be the names of teams."""
    is_model = key.endswith(tuple(one.format("") for one in MODEL_LABELS))
    return is_model or FORMER_NAMES.get(key, key) in {INSTANCE_TYPE_LABEL, ZONE_LABEL, REGION_LABEL}


def in_place_of(asked: str, known: Counter[str], *, is_public: bool) -> str:
    """Return the known value that is likely meant; else the most common ones, if they are public; else nothing."""
    ranked = sorted(filter(None, known), key=lambda one: (-known[one], one))
    if likely := _likely(asked, ranked, is_public=is_public):
        return f"did you mean {_shown(likely)}?"
    return f"the cluster has {in_short(list(map(_shown, ranked)), MOST_LISTED)}" if is_public and ranked else ""


def other_models(cluster: Cluster, pod: Pod) -> str:
    """Return `in_place_of` for the first request whose selectors leave no device of its class, else nothing."""
    for of_class, own in _selections(cluster, pod):
        if own is not of_class and not _models(cluster, own):
            asked = models_named(" ".join(one.source for one in own.programs[len(of_class.programs) :]))
            return in_place_of(" ".join(asked), _models(cluster, of_class), is_public=True)
    return ""


def has_its_classes(cluster: Cluster, pod: Pod) -> bool:
    """Whether the pod has claims, and nodes have devices of each class that these name."""
    classes = [one for one, _ in _selections(cluster, pod)]
    return bool(classes) and all(_models(cluster, one) for one in classes)


def _likely(asked: str, known: Iterable[str], *, is_public: bool) -> str:
    """Return a value that contains the asked one, else one that nearly equals it after their common first words."""
    words, by_words = _words(asked), {one: _words(one) for one in known if one != asked}
    if not words:
        return ""
    # A few letters must not draw out a team's name.
    part = " ".join(words) if is_public else f" {' '.join(words)} "
    if longer := [one for one, its in by_words.items() if part in f" {' '.join(its)} "]:
        # What all of them contain is the vendor.
        return "" if longer[1:] and len(longer) == len(by_words) else min(longer, key=len)
    for one, its in by_words.items():
        same = sum(takewhile(bool, map(eq, words, its, strict=False)))
        if get_close_matches(" ".join(words[same:]), [" ".join(its[same:])], 1, SIMILAR):
            return one
    return ""


def _words(value: str) -> list[str]:
    return re.findall(r"[^\W_]+", value.casefold().translate(_LOOK_ALIKE))


def _shown(value: str) -> str:
    """Return a value that a driver has chosen, short and without control characters."""
    return shortened(value if value.isprintable() else repr(value), LONGEST_NAME * 2)


def _selections(cluster: Cluster, pod: Pod) -> Iterator[tuple[Selection, Selection]]:
    """Yield for each request what its class selects, and what it selects itself."""
    requests = (one for claim in cluster.claims.of_pod(pod) for one in claim.spec.devices.requests)
    for asked in (one for request in requests for _, one in alternatives_of(request)):
        if known := cluster.classes.classes.get(asked.device_class_name):
            with suppress(CompileError):
                yield selection(class_selector_texts(known)), selection(selector_texts(asked, known))


def _models(cluster: Cluster, selected: Selection) -> Counter[str]:
    """Return how many devices of each model may be selected."""
    if not isinstance(found := cluster.of_empty_nodes.get(selected), Counter):
        pools = {pool for node in cluster.nodes.values() for pool in cluster.pools.on_node(node.place)}
        matching = selected_devices(cluster)
        devices = (pool.device(one) for pool in pools for one in members(matching(pool, selected)))
        found = Counter(device_model(one.attributes)[0] for one in devices)
        keep_bounded(cluster.of_empty_nodes, selected, found, MOST_KEPT)
    return found
