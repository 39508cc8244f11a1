"""Terms as they are parsed, what is said of unusable ones, and what a pending pod is told."""

import pytest

from dra_builders.shorthand import Json
from dra_cases.shorthand_cluster import ShorthandCluster
from dra_scheduling.topology.pod_terms import terms_of

WEB = {"app": "web"}
TERM: Json = {"by": "rack", "of": WEB}


@pytest.fixture
def cluster() -> ShorthandCluster:
    found = ShorthandCluster()
    found.add(nodes={"a": {"labels": {"rack": "r1"}}, "b": {"labels": {"rack": "r2"}, "taints": ["x:NoSchedule"]}})
    return found


@pytest.mark.parametrize(
    ("metadata", "selected"), [({}, "app=web,hash=1,tenant!=t"), ({"resourceVersion": "7"}, "app=web")]
)
def test_label_keys_are_merged_unless_an_api_server_has_stored_the_pod(
    cluster: ShorthandCluster, metadata: Json, selected: str
) -> None:
    term = TERM | {"matchLabelKeys": ["hash", "absent"], "mismatchLabelKeys": ["tenant"]}
    cluster.add(pods={"p": {"labels": {"hash": "1", "tenant": "t"}, "anti": [term], "metadata": metadata}})

    (parsed,) = terms_of(cluster.named("p")).anti_affinity

    assert str(parsed.selector) == f"pods with {selected} in namespace default"


@pytest.mark.parametrize(
    ("word", "wrong", "fault"),
    [
        ("anti", {"by": ""}, "topologyKey: must not be empty"),
        ("anti", {"of": {"a b": "c"}}, "labelSelector.matchLabels: 'a b' is not a valid label key"),
        ("anti", {"of": {"a": {"operator": "Gt", "values": ["1"]}}}, "labelSelector.matchExpressions[0].operator"),
        ("anti", {"of": {"a": {"operator": "NotIn"}}}, "labelSelector.matchExpressions[0].values: must not be empty"),
        ("anti", {"of": {"app": {"operator": "Exists", "values": ["1"]}}}, "labelSelector.matchExpressions[0].values"),
        ("affinity", {"namespaceSelector": {"matchLabels": {"a": "-"}}}, "namespaceSelector.matchLabels: '-'"),
        ("affinity", {"matchLabelKeys": ["a"], "mismatchLabelKeys": ["a"]}, "matchLabelKeys: 'a' is also in"),
        ("spread", {"maxSkew": 0}, "maxSkew: must be greater than zero"),
        ("spread", {"minDomains": -1}, "minDomains: must be greater than zero"),
        ("spread", {"whenUnsatisfiable": "Never"}, "whenUnsatisfiable: expected DoNotSchedule or ScheduleAnyway"),
        ("spread", {"nodeTaintsPolicy": "honor"}, "nodeTaintsPolicy: expected Honor or Ignore"),
    ],
)
def test_an_unusable_term_stops_only_its_own_pod(cluster: ShorthandCluster, word: str, wrong: Json, fault: str) -> None:
    bad = {word: [TERM | wrong]}

    message, node = cluster.place(bad=bad, good={"labels": WEB}, running={**bad, "runs": "a"})

    assert message.startswith("parsing pod: spec.")
    assert f"[0].{fault}" in message
    assert node == "a"


@pytest.mark.parametrize(
    ("runs", "terms", "advice"),
    [
        ("b", {"affinity": [TERM]}, "pod default/peer is in r2: see why this pod does not fit there"),
        ("a", {"affinity": [TERM | {"namespaces": ["lab"]}]}, "in namespace lab (no such pod is on a node"),
        ("a", {"anti": [TERM]}, "a rack free of pods with app=web in namespace default (pod default/peer is in r1)"),
        ("a", {"affinity": [TERM], "anti": [TERM]}, "spec.affinity.podAffinity requires what this term forbids"),
        ("a", {"spread": [TERM]}, "r1 has 1, r2 has 0 but only tainted nodes"),
        ("a", {"spread": [TERM | {"minDomains": 3}]}, "minDomains is 3 with 2 present"),
    ],
)
def test_the_message_names_the_domain_and_the_pod(
    cluster: ShorthandCluster, runs: str, terms: Json, advice: str
) -> None:
    (message,) = cluster.place(peer={"labels": WEB, "runs": runs}, p={"labels": WEB, **terms})

    assert advice in message
