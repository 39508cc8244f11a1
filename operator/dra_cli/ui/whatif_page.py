"""The page on which a manifest is pasted and tried on a copy of the cluster."""

import argparse
import re
import time
from collections import Counter
from collections.abc import Iterator

from dra_cli.simulation.whatif.question_and_answer import PASTED, PodProspect, WhatIfAnswer, WhatIfQuestion
from dra_cli.simulation.whatif.runner import WhatIfRunner, budget_for
from dra_cli.simulation.whatif.sample_manifests import SAMPLES, queue_sample, sample_text
from dra_cli.sources.snapshots import CommandSnapshot
from dra_cli.terminal.label_selectors import DNS_LABEL
from dra_cli.ui.page_contract import ANSWER, Later, PageRequest, Rendering
from dra_reports.text.blocks import counted
from dra_reports.text.problems import InputProblem
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.model.pods import Node, Pod

MOST_BYTES = 256 * 2**10
MOST_ROWS, MOST_NAMED = 100, 5
PROSPECTS = {
    PodProspect.STARTS: ("Starts", "good", "would start now"),
    PodProspect.EVICTS: ("After pods leave", "warn", "would start once other pods have left"),
    PodProspect.NEW_NODE: ("New node", "info", "would start on a new node"),
    PodProspect.WAITS: ("Waits", "bad", "would wait"),
    PodProspect.UNSEEN: ("Not scheduled", "plain", "would not be placed by this scheduler"),
}
"""The badge of each prospect, its tone, and its words in the verdict."""
CHANGES = {one: PROSPECTS[one][2] for one in PodProspect} | {PodProspect.WAITS: "would no longer start"}
"""The same words for a pod whose prospect the manifest changes."""
QUEUE_SAMPLE = "queue"
SAMPLE_TITLES = {name: one.title for name, one in SAMPLES.items()} | {QUEUE_SAMPLE: "Queue with twice the quota"}
PREPARED_PODS, PREPARE_SECONDS = 2_000, 10.0
"""A cluster of so many pods is built ahead of any question, and brought up to date this often while it changes."""
_RUNNER = WhatIfRunner()


class _Preparation:
    """Keeps the runner's copy of a large cluster close to the snapshot."""

    def __init__(self, snapshot: CommandSnapshot) -> None:
        self._snapshot, self._due = snapshot, 0.0
        snapshot.watchers.append(self.update)

    def update(self, *_change: object) -> None:
        snapshot = self._snapshot
        if time.monotonic() >= self._due and len(snapshot.by_key(Pod)) >= PREPARED_PODS and not snapshot.is_partial:
            self._due = time.monotonic() + PREPARE_SECONDS
            _RUNNER.prepare(_flags(snapshot), snapshot.objects)


def whatif_page(snapshot: CommandSnapshot, request: PageRequest) -> Rendering | Later:
    """Return the form, and after a POST the answer above it."""
    form, objects = request.form, snapshot.objects
    snapshot.kept(_Preparation).update()
    text = _sample(snapshot, request) if form is None else form.get("manifest", "")
    namespace = (form or {}).get("namespace", "").strip() or request.namespace or snapshot.namespace
    seconds = snapshot.arguments.what_if_seconds or budget_for(len(objects))
    values = {
        "text": text,
        "target": namespace,
        "seconds": seconds,
        "samples": SAMPLE_TITLES,
        "prospects": PROSPECTS,
        "most_rows": MOST_ROWS,
        "unseen": sorted(KIND_OF[kind].plural for kind in snapshot.unseen if kind in KIND_OF),
    }
    nodes = frozenset(key.name for key in snapshot.by_key(Node)) if form is not None else frozenset()

    def shown(answer: WhatIfAnswer | None) -> Rendering:
        verdict = _verdict(answer) if answer else None
        return Rendering("whatif.html", {**values, "answer": answer, "verdict": verdict, "nodes": nodes})

    if form is None and ANSWER in request.query:
        return shown(WhatIfAnswer(failure="It is no longer kept, or was for somebody else. Paste the manifest again."))
    if form is None or snapshot.is_partial:
        return shown(None)
    if problems := tuple(_form_problems(text, namespace)):
        return shown(WhatIfAnswer(problems=problems))
    question = WhatIfQuestion(
        text=text, namespace=namespace, now=snapshot.now, arguments=_flags(snapshot), schedules_waiting="line" in form
    )
    return Later(lambda: shown(_RUNNER.answer(question, objects, seconds)))


def _sample(snapshot: CommandSnapshot, request: PageRequest) -> str:
    name = request.query.get("sample", "")
    if name == QUEUE_SAMPLE:
        return queue_sample(snapshot, request.queue)
    return sample_text(SAMPLES[name], snapshot, request.queue) if name in SAMPLES else ""


def _flags(snapshot: CommandSnapshot) -> argparse.Namespace:
    return argparse.Namespace(**{name: one for name, one in vars(snapshot.arguments).items() if not callable(one)})


def _form_problems(text: str, namespace: str) -> Iterator[InputProblem]:
    if not re.fullmatch(rf"(?=.{{1,63}}\Z){DNS_LABEL}", namespace):
        yield InputProblem(PASTED, "namespace", "-", "expected at most 63 small letters, digits and dashes")
    if not text.strip():
        yield InputProblem(PASTED, "input", "-", "expected at least one object, as YAML or JSON; or choose a sample")
    if (size := len(text.encode(errors="replace"))) > MOST_BYTES:
        got = f"got {-(-size // 2**10):,} KiB; dra dump | dra simulate - FILE reads larger ones"
        yield InputProblem(PASTED, "input", "-", f"too large: expected at most {MOST_BYTES // 2**10} KiB, {got}")


def _verdict(answer: WhatIfAnswer) -> tuple[str, str]:
    """Return the answer in a few sentences, and the tone of its worst part."""
    total, found = answer.count(), [one for one in PodProspect if answer.count(one)]
    everyone = "The pod" if total == 1 else "Both pods" if total == 2 else f"All {total:,} pods"  # noqa: PLR2004  English
    parts = [
        f"{everyone if len(found) == 1 else f'{answer.count(one):,} of {total:,} pods'} {PROSPECTS[one][2]}."
        for one in found
    ]
    changed = Counter(one.after for one in answer.others)
    parts += (f"{counted(changed[one], 'waiting pod')} {CHANGES[one]}." for one in CHANGES if changed[one])
    if answer.victims:
        parts.append(f"{counted(len(answer.victims), 'running pod')} would be evicted.")
    elif parts and not total:
        parts.append("No running pod would be evicted.")
    # That nothing would change is no answer about a manifest which does not say what was meant.
    is_doubtful = bool(answer.mistakes or (answer.notes and not parts))
    if is_doubtful:
        parts.insert(0, "The manifest may have a mistake." if answer.mistakes else "This answer is incomplete.")
    parts = parts or ["No pod would start or be evicted for it."]
    if answer.new_queues:
        parts.append(f"It creates Queue {in_short(answer.new_queues, MOST_NAMED)}.")
    tones = {PROSPECTS[one][1] for one in found or changed} | ({"warn"} if answer.victims or is_doubtful else set())
    return " ".join(parts), next((tone for tone in ("bad", "warn", "info", "good") if tone in tones), "info")
