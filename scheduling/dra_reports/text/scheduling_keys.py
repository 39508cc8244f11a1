"""The labels and annotations that the scheduler reads, and which of them another key was meant to be."""

from difflib import get_close_matches
from functools import lru_cache

from dra_scheduling.jobs.owners.job_labels import ANNOTATION_FIELDS, LABEL_FIELDS
from dra_scheduling.jobs.run_time_annotations import TIME_ANNOTATIONS
from dra_scheduling.model.crds.podgroups import POD_GROUP_ANNOTATION, QUEUE_LABEL, SUBGROUP_LABEL
from dra_scheduling.model.metadata.fractions import CONTAINER_NAME, FRACTION_ANNOTATIONS
from dra_scheduling.model.metadata.grant import GRANT
from dra_scheduling.model.metadata.kept_queue import KEPT_QUEUE

SIMILARITY = 0.9
"""High, because all of KAI's keys share a prefix, also those that are not read here."""
FIELDS = {
    "labels": {**LABEL_FIELDS, SUBGROUP_LABEL: "subgroup"},
    "annotations": {
        **ANNOTATION_FIELDS,
        POD_GROUP_ANNOTATION: "group",
        **dict.fromkeys(TIME_ANNOTATIONS, "time"),
        **dict.fromkeys((*FRACTION_ANNOTATIONS, CONTAINER_NAME), "share"),
    },
}
PLACES = {key: place for place, fields in FIELDS.items() for key in fields if key != "project"}
"""Where each key belongs. `project` is too common a word to be taken for a mistake."""
PREFIXES = ("kai.scheduler/", "dra-scheduler.dev/", "dra-scheduler.io/", "dra-scheduler/")
"""The two that are read, and likely guesses."""
EQUIVALENTS = {
    **{one + key.partition("/")[2]: key for key in PLACES if key.startswith(PREFIXES) for one in PREFIXES},
    **{f"kai.scheduler/{key}": key for key in FRACTION_ANNOTATIONS},
    "scheduling.volcano.sh/queue-name": QUEUE_LABEL,
    **dict.fromkeys((KEPT_QUEUE, GRANT), ""),  # The scheduler writes these.
}


@lru_cache(maxsize=1024)
def meant_by(key: str) -> str:
    """Return our key for a misspelled one, or for one of Volcano; empty if there is none."""
    return EQUIVALENTS.get(key) or "".join(get_close_matches(key, PLACES, n=1, cutoff=SIMILARITY))
