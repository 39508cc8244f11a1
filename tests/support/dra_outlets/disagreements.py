"""Judges whether all outlets give one answer about a waiting job. It goes by the manual's phrases."""

import json
import re
from collections.abc import Iterator
from functools import cache

from dra_kube.api import Json
from dra_operating.messages_page import meanings
from dra_outlets.answers import JobAnswers
from dra_outlets.reader import Shown

GATED = "SchedulingGated"
"""The API server writes the condition of such a pod, and the scheduler nothing."""
NO_CAUSE = frozenset({"", "Unschedulable", "Pending"})
ALSO_MEANS = {
    "NotEnoughDevices": ("CountersExhausted", "ConstraintNotMet", "NoCombination", "DevicesTaken"),
    "QueueInvalid": ("QueueDoesNotExist",),
}
"""The reasons that count as a cause of another name."""
OWN_PHRASES = {
    "Nominated": r"NodeClaim|nodes planned for",
    "WaitingForVictims": r"waiting for the eviction of|waiting for terminating pods|to be detached",
    "InsufficientResource": r"Insufficient [^/ ]+,",
    "TooLarge": r"even an empty one|even on empty nodes|has more than",
    "NoNodes": r"the cluster has no nodes",
}
"""Where the manual has one row for two causes, or none."""
MORE_PHRASES = {"NotEnoughDevices": r"Insufficient \S+/"}
OF_GROUPS = {"Nominated": ("Nominated", "WaitingForVictims"), "QueueDoesNotExist": ("QueueInvalid",)}
"""The causes that a state of `dra gangs` stands for, other than the one of its name."""
WITH_ANY_CAUSE = frozenset({"GangDoesNotFit", "Scheduled", "BelowMinimum"})
"""These states say only how the gang stands to its minimum."""
NEVER = ("not on the nodes as they are", "not before that is changed")
ONLY_NO_FIT = re.compile(r"(?i)(\d+/\d+ nodes fit|no node (fits|takes (it|its pods)))\W*(see )?(`dra explain`.*)?")


def disagreements(job: JobAnswers) -> Iterator[str]:
    """Yield each way in which the outlets differ about the job, or fail to say why it waits."""
    stored = _stored(job.pod)
    cause = GATED if job.pod["spec"].get("schedulingGates") else stored.get("cause", "")
    if cause in NO_CAUSE:
        yield f"the stored cause is {cause!r}"
        return
    for outlet, said in {"condition": job.condition, "Event": job.event}.items() if cause != GATED else ():
        if said is None or not _phrases(cause).search(said.message):
            yield f"the {outlet} does not say {cause}: {said}"
    for who, shown in {"administrator": job.administrator, "user": job.user}.items():
        yield from (f"for the {who}, {one}" for one in _of_reader(shown, cause))
    starts = [one.wait_summary.start if one.wait_summary else "" for one in (job.administrator, job.user)]
    admins_never, users_never = (one.startswith(NEVER) for one in starts)
    # Only a trial shows that a job's own pods hold what it lacks.
    if admins_never != users_never and not (admins_never and job.has_running_pods):
        yield f"the administrator's start is {starts[0]!r}, and the user's {starts[1]!r}"


def _of_reader(shown: Shown, cause: str) -> Iterator[str]:
    summary, listed = shown.wait_summary, shown.job_summary
    if summary is None or listed.cause is None:
        yield "it does not wait"
        return
    for outlet, word in {"dra explain": summary.reason, "dra jobs": shown.jobs_item["reason"]}.items():
        if word != cause:
            yield f"{outlet} has {word}, not {cause}"
    why = shown.page.partition("Why it waits\n")[2].partition("\n")[0]
    if listed.cause.reason != cause or not why.startswith(listed.cause.title) or listed.cause.title not in shown.jobs:
        yield f"the page or the list does not say {cause}: {why!r}"
    texts = {"dra explain": summary.cause, "its start": summary.start, "dra jobs": listed.message}
    texts["the page"] = why.removeprefix(listed.cause.title).strip(". ")
    if gang := shown.gangs_item:
        state, texts["dra gangs"] = gang.get("cause", gang["status"]), gang["message"]
        if (state not in WITH_ANY_CAUSE and cause not in OF_GROUPS.get(state, (state,))) or state not in shown.gangs:
            yield f"dra gangs has {state}, not {cause}: {shown.gangs}"
    for outlet, text in texts.items():
        if not text.strip() or ONLY_NO_FIT.fullmatch(text):
            yield f"{outlet} says only {text!r}"


def _stored(pod: Json) -> Json:
    conditions = pod.get("status", {}).get("conditions", ())
    return next((json.loads(one["message"]) for one in conditions if one["type"] == "dra-scheduler.dev/LastWait"), {})


@cache
def _phrases(cause: str) -> re.Pattern[str]:
    """Return what a message with this cause has in it. One that the manual lacks matches nothing."""
    if cause in OWN_PHRASES:
        return re.compile(OWN_PHRASES[cause])
    found = [MORE_PHRASES.get(cause, "(?!)")]
    for row in (row for rows in meanings()["waits"].values() for row in rows):
        reasons, says = row["reasons"], row["says"]
        for reason in {cause, *ALSO_MEANS.get(cause, ())}.intersection(reasons):
            own = [says[reasons.index(reason)]] if len(says) == len(reasons) else says
            found += (".*".join(map(re.escape, one.split(" … "))) for one in own)
    return re.compile("|".join(found))
