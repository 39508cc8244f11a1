"""Judges what EvictionRecords and Events tell of each eviction, whichever replica wrote them and however late."""

import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass

from dra_histories.checker import events as ev
from dra_histories.checker.books import Member
from dra_soak.checker.eviction_rights import DRAINED, NEVER_STARTED, EvictionRights
from dra_soak.checker.trouble import CALM_LAG, Trouble
from dra_soak.stored import decision_of

RECORD = "record"
BY_API = "EvictionByEvictionAPI"
UNKNOWN = "the cause is unknown"
CAUSES_OF_EVENTS = {
    "StaleGangEvicted": ev.STALE,
    "FaultyPodEvicted": ev.FAULTY,
    "CollidingPodEvicted": ev.COLLISION,
    ev.DRAINED: ev.DRAINED,
    NEVER_STARTED: NEVER_STARTED,
}
PREEMPTED = re.compile(r"Preempted by .*\(reason: (\w+)\)")
DETAILS = {
    "Its queue had borrowed": ev.BORROWED,
    "A parent of its queue had borrowed": ev.PARENT_BORROWED,
    "higher priority needed": ev.PRIORITY,
    "A service within": ev.SERVICE,
    "critical pods": ev.CRITICAL_POD,
}
REMOVALS = {"its cost": {ev.EMPTY, ev.UNDERUTILIZED}, "had drifted": {ev.DRIFTED}, "had expired": {ev.EXPIRED}}
"""Both are by a phrase of a record's message."""
NOTED = {ev.STALE, ev.FAULTY, ev.DRAINED, NEVER_STARTED}
AGAINST_WRITES = {"storm", "cut_off", "pause", "ambush"}
RECORD_SECONDS = 60.0
Faults = Iterator[tuple[str, str]]


@dataclass
class Ending:
    """A bound pod has begun to go, by the `event` at this `position` of the history."""

    pod: Member
    time: float
    position: int
    event: ev.Evicted | ev.Deleted | ev.Gone
    is_drained: bool
    removal: str
    """Why the scheduler takes its node away, if it does."""


class ToldCauses:
    def __init__(self, world, rights: EvictionRights, trouble: Trouble, counts: Counter) -> None:
        self._world, self._rights, self._trouble, self._counts = world, rights, trouble, counts
        self._uids: dict[str, str] = {}
        self._endings: dict[str, Ending] = {}
        self._unrecorded: dict[str, Ending] = {}
        """Both are by the pod's UID."""
        self._disrupted: set[str] = set()
        """The UIDs of the pods that have had the condition DisruptionTarget."""
        self._judged: set[tuple[str, ...]] = set()
        self.by_kind = {"Pod": self._pod, "EvictionRecord": self._record, "Event": self._event}
        world.readers.append(self._see)

    def unrecorded(self) -> Faults:
        """Yield the evictions that no record has, though no fault can have hidden them."""
        now = self._world.now
        for uid, one in [each for each in self._unrecorded.items() if now > each[1].time + RECORD_SECONDS]:
            del self._unrecorded[uid]
            if self._trouble.end_of(now) < one.time - CALM_LAG:
                yield RECORD, f"{one.pod.made.pod} was evicted at {one.time:.0f}s, and no record has it"

    def _see(self, event: ev.Event) -> None:
        if not isinstance(event, ev.Evicted | ev.Deleted | ev.Gone):
            return
        world, uid = self._world, self._uids.get(event.pod, "")
        if uid and uid not in self._endings and (pod := world.books.pods[event.pod]).node:
            # Unless the operator has sent an eviction, an administrator has.
            is_drained = event.reason == DRAINED if isinstance(event, ev.Evicted) else uid in self._disrupted
            claim = world.stored.get("NodeClaim", "", pod.node)
            removal = decision_of(claim).get("reason", "") if claim else ""
            self._endings[uid] = Ending(pod, world.now, len(world.history) - 1, event, is_drained, removal)
            if uid in self._disrupted and not pod.gang.workload.is_rivals:
                self._unrecorded[uid] = self._endings[uid]

    def _pod(self, _: dict | None, new: dict | None) -> None:
        if new is not None:
            self._uids[new["metadata"]["name"]] = uid = new["metadata"]["uid"]
            if any(one["type"] == "DisruptionTarget" for one in new.get("status", {}).get("conditions", ())):
                self._disrupted.add(uid)

    def _record(self, _: dict | None, new: dict | None) -> Faults:
        for entry in (new or {}).get("status", {}).get("history", ()):
            cause, message = entry["reason"], entry.get("message", "")
            for pod in entry["pods"]:
                self._unrecorded.pop(pod["uid"], None)
                if (key := (pod["uid"], cause, message, entry.get("madeRoomFor", ""))) not in self._judged:
                    self._judged.add(key)
                    self._counts[f"recorded: {cause}"] += 1
                    if why := self._why_false(pod["uid"], cause, message) or self._wrong_detail(pod, entry):
                        yield RECORD, f"the record of {pod['name']} says {cause} ({message}), though {why}"

    def _event(self, old: dict | None, new: dict | None) -> Faults:
        if old is None and (pod := new["involvedObject"])["kind"] == "Pod":
            found = PREEMPTED.match(message := new.get("message", ""))
            cause = found[1] if found else CAUSES_OF_EVENTS.get(new["reason"])
            if cause and (why := self._why_false(pod["uid"], cause, message)):
                yield RECORD, f"an Event of {pod['name']} says {new['reason']} ({message}), though {why}"

    def _why_false(self, uid: str, cause: str, message: str) -> str:
        ending = self._endings.get(uid)
        if ending is None or (isinstance(ending.event, ev.Gone) and uid not in self._disrupted):
            return "nobody has ended it"
        if cause == ev.NODE_DRAINED:
            return "" if ending.is_drained else "its node was not drained"
        if cause == BY_API:
            is_true = UNKNOWN in message and self._may_be_unknown(ending)
        else:
            is_true = cause == _true_cause(ending) or self._had_right(ending, uid, cause)
        return "" if is_true else f"it went for {_true_cause(ending)}"

    def _may_be_unknown(self, ending: Ending) -> bool:
        """Whether faults can have hidden the cause. What a leader has written on the pod outlasts its death."""
        if _true_cause(ending) not in NOTED:
            return self._trouble.end_of(self._world.now) > ending.time
        acts = ((time, one.verb) for time, one in self._world.history if isinstance(one, ev.Acted))
        return any(verb in AGAINST_WRITES and self._trouble.end_of(time) > ending.time for time, verb in acts)

    def _had_right(self, ending: Ending, uid: str, cause: str) -> bool:
        """Whether that cause held too. An eviction does not show on which of its grounds it was sent."""
        rights, books = self._rights.as_of(ending.position)
        pod = books.pods[ending.pod.made.pod]
        # The rest of a gang whose eviction has begun has no grace period.
        is_left_over = cause == ev.STALE and pod.gang.is_in_part and rights.ever_promised(uid)
        return bool(is_left_over) or not rights.judge(pod, uid, cause)[1]

    def _wrong_detail(self, told: dict, entry: dict) -> str:
        ending, cause, message = self._endings[told["uid"]], entry["reason"], entry["message"]
        node, words = ending.pod.node, {*re.split(r"[ ,]+", message)}
        if told.get("node") != node or (cause == ev.NODE_DRAINED and node not in words):
            return f"it ran on {node}"
        if cause == ev.NODE_DRAINED:
            said = next((one for phrase, one in REMOVALS.items() if phrase in message), {ending.removal})
            return "" if ending.removal in said else f"its node went as {ending.removal or 'somebody had deleted it'}"
        promised = [one for one in self._rights.ever_promised(told["uid"]) if one.reason == cause]
        if promised and not any(_agrees(one, entry, words) for one in promised):
            return f"its promise has {promised[-1]}"
        return ""


def _agrees(promised: ev.Evicted, entry: dict, words: set[str]) -> bool:
    """Whether the entry tells what the promise does, whose truth has been judged."""
    detail = next((one for phrase, one in DETAILS.items() if phrase in entry["message"]), promised.detail)
    # The names of a workload's owners and pods begin with its own. Those of another namespace are hidden.
    _, _, workload = entry.get("madeRoomFor", "").partition("/")
    is_for_it = not workload or workload.partition("-")[0] == promised.preemptor.partition("-")[0]
    return is_for_it and detail == promised.detail and words >= {*(promised.nodes or ())}


def _true_cause(ending: Ending) -> str:
    return ev.NODE_DRAINED if ending.is_drained else getattr(ending.event, "reason", "a deletion")
