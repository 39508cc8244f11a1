"""The entry to the two rankings, which give the same answers.

`node_ranking` keeps a verdict for each node and class of pods. `signature_ranking` keeps one for each group of equal
nodes. It is faster where many classes meet many nodes, but cannot judge every class, nor follow hints.
"""

from collections.abc import Callable, Iterator, Mapping
from functools import partial

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.fit.evaluate import Evaluator
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.ranking.node_ranking import Evaluate, Summary, Verdict, may_change
from dra_scheduling.fit.ranking.node_signatures import SignatureIndex
from dra_scheduling.fit.ranking.runs import RunAnswer
from dra_scheduling.fit.ranking.signature_ranking import judge_by_signature


def best_node(
    index: SignatureIndex,
    pod_class: PodClass,
    budget: SearchBudget,
    choose: Callable[[Evaluate], str | None] | None = None,
    *,
    is_mixed: bool,
    asked: RunAnswer | None = None,
) -> tuple[str | Summary, int]:
    """Return the best node for the class or why there is none, and the search steps.

    `choose` picks a node of the refreshed `pod_class.ranking` instead. `is_mixed` is what `PodClassCache` says.
    A node that was `asked` for this pod already is not searched again.
    """
    spent = 0 if asked is None else asked.steps
    budget = budget.after(spent)
    if is_mixed and choose is None and (judged := judge_by_signature(index, pod_class, budget)):
        return judged[0], spent + judged[1]
    evaluator, ranking = Evaluator(pod_class, index.nodes, index.devices, budget, index.changes), pod_class.ranking
    evaluate: Evaluate = evaluator.evaluate if asked is None else partial(_unless_asked, asked, evaluator)
    ranking.refresh(index.nodes, index.changes, evaluate)
    # What was found in time is not to be lost for the time that it takes to make sure of it.
    evaluator.take_time()
    best = ranking.best(index.changes, evaluator.evaluate) if choose is None else choose(evaluator.evaluate)
    return ranking.summary() if best is None else best, spent + evaluator.steps


def _unless_asked(asked: RunAnswer, evaluator: Evaluator, node: str) -> Verdict | None:
    return asked.verdict if node == asked.node else evaluator.evaluate(node)


def helped_by(index: SignatureIndex, pod_class: PodClass, changes: Mapping[str, ClusterEvent]) -> Iterator[str]:
    """Yield the nodes that could take the class after changes of these kinds, by node."""
    scores = (pod_class.local or pod_class).by_signature
    if scores is None or not scores.has_judged:
        yield from (node for node, change in changes.items() if pod_class.ranking.may_be_changed(node, change))
        return
    # Groups keep no verdict by node. A ranking would ask all nodes, for each of the many classes of a backlog.
    evaluate = Evaluator(pod_class, index.nodes, index.devices, changes=index.changes).evaluate
    yield from (node for node, change in changes.items() if may_change(evaluate(node), change))
