"""Labels, selectors and terms from a vocabulary so small that they often meet."""

from collections.abc import Mapping, Sequence

from dra_oracle.parts import Dice
from dra_oracle.world import Json

Vocabulary = Mapping[str, Sequence[str]]
"""The possible values of each label."""

HOSTNAME, ZONE = "kubernetes.io/hostname", "topology.kubernetes.io/zone"
REGION, BETA_ZONE = "topology.kubernetes.io/region", "failure-domain.beta.kubernetes.io/zone"
NODES = ("n0", "n1", "n2", "n3", "n4", "n5")
ZONES = ("z0", "z1", "z2")
NAMESPACES = ("default", "other")
NODE_LABELS: Vocabulary = {ZONE: ZONES, REGION: ("r0", "r1"), "rack": ("1", "2", "10", "")}
POD_LABELS: Vocabulary = {"app": ("web", "db"), "tier": ("front", "back")}
REVISION_LABELS: Vocabulary = {"revision": ("1", "2"), "tenant": ("t0", "t1")}
"""For matchLabelKeys, which may not be in the selector."""
NAMESPACE_LABELS: Vocabulary = {"team": ("red", "blue")}
TOPOLOGY_KEYS = (HOSTNAME, ZONE, "rack")
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"


def sometimes(dice: Dice, chance: float, **fields: object) -> Json:
    """Each of the fields with this chance."""
    return {name: value for name, value in fields.items() if dice.luck(chance)}


def labels(dice: Dice, vocabulary: Vocabulary, chance: float = 0.88) -> dict[str, str]:
    """Each label with this chance."""
    return {key: dice.one_of(values) for key, values in vocabulary.items() if dice.luck(chance)}


def one_label(dice: Dice, vocabulary: Vocabulary) -> dict[str, str]:
    """Exactly one label."""
    key = dice.one_of(list(vocabulary))
    return {key: dice.one_of(vocabulary[key])}


def label_selector(dice: Dice, vocabulary: Vocabulary) -> Json:
    """A LabelSelector, rarely the empty one."""
    by_labels = {"matchLabels": one_label(dice, vocabulary)}
    by_expressions = {"matchExpressions": [_expression(dice, vocabulary) for _ in range(dice.count((0, 4, 1)))]}
    selectors: tuple[Json, ...] = ({}, by_labels, by_expressions, {**by_labels, **by_expressions})
    return selectors[dice.count((1, 6, 5, 1))]


def node_selector(dice: Dice) -> Json:
    """A NodeSelector of one or two terms."""
    return {"nodeSelectorTerms": [_node_term(dice) for _ in range(dice.count((0, 1, 1)))]}


def node_affinity(dice: Dice) -> Json:
    """Required terms, preferred terms, or both."""
    preferred = [{"weight": _weight(dice), "preference": _node_term(dice)} for _ in range(dice.count((1, 2, 2, 1)))]
    return {PREFERRED: preferred, **sometimes(dice, 0.4, **{REQUIRED: node_selector(dice)})}


def pod_affinity(dice: Dice) -> Json:
    """A PodAffinity or a PodAntiAffinity."""
    return {
        REQUIRED: [_pod_term(dice) for _ in range(dice.count((5, 4, 1)))],
        PREFERRED: [
            {"weight": _weight(dice), "podAffinityTerm": _pod_term(dice)} for _ in range(dice.count((2, 2, 1)))
        ],
    }


def spread_constraints(dice: Dice) -> list[Json]:
    """One to three, which differ in key or in hardness as the API demands."""
    pairs = [(key, when) for key in TOPOLOGY_KEYS for when in ("DoNotSchedule", "ScheduleAnyway")]
    return [_spread_constraint(dice, key, when) for key, when in dice.some_of(pairs, 3)]


def _spread_constraint(dice: Dice, key: str, when: str) -> Json:
    constraint: Json = {"topologyKey": key, "whenUnsatisfiable": when, "maxSkew": dice.count((0, 6, 2, 1))}
    policies = ("Honor", "Ignore")
    constraint |= sometimes(dice, 0.5, nodeAffinityPolicy=dice.one_of(policies), nodeTaintsPolicy=dice.one_of(policies))
    if when == "DoNotSchedule":
        constraint |= sometimes(dice, 0.3, minDomains=dice.random.randint(1, 5))
    if dice.luck(0.95):
        constraint["labelSelector"] = label_selector(dice, POD_LABELS)
        constraint |= sometimes(dice, 0.2, matchLabelKeys=dice.some_of(list(REVISION_LABELS), 2))
    return constraint


def _pod_term(dice: Dice) -> Json:
    term: Json = {
        "topologyKey": dice.one_of(TOPOLOGY_KEYS),
        **sometimes(dice, 0.2, namespaces=dice.some_of(NAMESPACES, 2)),
    }
    if dice.luck(0.25):
        term["namespaceSelector"] = label_selector(dice, NAMESPACE_LABELS)
    if dice.luck(0.95):
        term["labelSelector"] = label_selector(dice, POD_LABELS)
        term |= sometimes(dice, 0.15, matchLabelKeys=["revision"], mismatchLabelKeys=["tenant"])
    return term


def _node_term(dice: Dice) -> Json:
    expressions = [_expression(dice, NODE_LABELS) for _ in range(dice.count((1, 6, 1)))]
    if dice.luck(0.12):
        expressions.append({"key": "rack", "operator": dice.one_of(("Gt", "Lt")), "values": [dice.one_of("123")]})
    name = {"key": "metadata.name", "operator": dice.one_of(("In", "NotIn")), "values": [dice.one_of(NODES)]}
    return {"matchExpressions": expressions, **sometimes(dice, 0.12, matchFields=[name])}


def _expression(dice: Dice, vocabulary: Vocabulary) -> Json:
    key = dice.one_of(list(vocabulary))
    operator = ("In", "NotIn", "Exists", "DoesNotExist")[dice.count((5, 3, 3, 1))]
    values = {"values": dice.some_of(vocabulary[key], 2)} if operator.endswith("In") else {}
    return {"key": key, "operator": operator, **values}


def _weight(dice: Dice) -> int:
    return dice.one_of((1, 2, 7, 29, 50, 100))
