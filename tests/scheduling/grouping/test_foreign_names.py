"""The rule for the names of other namespaces in a text, read in the namespace `own`."""

import pytest

from dra_scheduling.jobs.job_names import Pseudonym, hidden_from, revealed
from dra_scheduling.model.ids import ObjectKey

KNOWN = {ObjectKey("lab", "train-0"): Pseudonym("1a", "research"), ObjectKey("lab", "web.1"): Pseudonym("2b")}
HIDDEN = {
    "Evicted pod lab/train-0 to run on n1": "Evicted pod 1a of queue research to run on n1",
    "collides with pod lab/web.1.": "collides with pod 2b of another namespace.",
    "lab/train-0: protected": "1a of queue research: protected",
    "waiting for the eviction of lab/a, lab/b, own/c, lab/train-0 and 2 more (Reclaim)": (
        "waiting for the eviction of work of another namespace, own/c, 1a of queue research and 2 more (Reclaim)"
    ),
    "reserved for PodGroup.scheduling.k8s.io gone/g": "reserved for a PodGroup of another namespace",
    "needed to keep InferenceService gone/chat up": "needed to keep an InferenceService of another namespace up",
    'pv "v" is already reserved for PVC gone/data': 'pv "v" is already reserved for a PVC of another namespace',
    "claims own/a and gone/b draw too much": "claims own/a and work of another namespace draw too much",
    "it would evict a-long...space/a-long...name": "it would evict work of another namespace",
    "(pod gone/member-1 of leader (not created yet) is in n1)": "(a pod of another namespace is in n1)",
    "(pod lab/train-0 keeps pods with app=train in namespace lab or namespaces with x out of zone=a)": (
        "(pod 1a of queue research keeps it out of zone=a)"
    ),
    'not evictable (refused the eviction of lab/train-0: pods "train-0" (lab) is forbidden): 1; see above': (
        "not evictable (refused the eviction of 1a of queue research): 1; see above"
    ),
    "refused the eviction of lab/train-0: a) ask lab; b) wait": "refused the eviction of 1a of queue research",
    'Node stays: pod lab/train-0 fits on no other node: claim "train-0-gpu" (2 devices)': (
        "Node stays: pod 1a of queue research fits on no other node"
    ),
}
KEPT = (
    "Successfully assigned own/p to n1",
    "refused the eviction of own/p: a webhook says no",
    "0/8 nodes fit: on 8: Insufficient rdma/hca, Insufficient nvidia.com/gpu",
    "Pod 0/8",
    "device gpu/n1/gpu-0 is held",
    "Taint lab/pool=a:NoSchedule, Taint lab/pool:NoSchedule, Label lab/pool!=a",
    "cannot create resource pods/eviction in batch/v1",
    "pod o...n/a-long...name",
)


def hidden(text: str) -> str:
    return hidden_from("own", text, lambda _, key: KNOWN.get(key))


@pytest.mark.parametrize(("text", "read"), HIDDEN.items())
def test_a_name_of_another_namespace_gives_way_to_uid_and_queue_or_to_nothing(text, read):
    assert (hidden(text), hidden(read)) == (read, read)


@pytest.mark.parametrize("text", KEPT)
def test_own_names_and_other_words_with_a_slash_stay(text):
    assert hidden(text) == text


def test_only_the_names_come_back_that_the_reader_can_look_up():
    text = "Job lab/train-0 waits for lab/web.1, by the maxRunTime of queue research"
    keys = {identity.uid: key for key, identity in KNOWN.items()}

    assert revealed(hidden(text), keys.get) == text
    assert revealed(hidden(text), {}.get) == hidden(text)
