"""A repeated launch has the same name. One that follows a bad machine has another, since rules may be aimed at that.

Each plan is made by a new scheduler, so only what is stored counts.
"""

from msgspec.structs import replace

from dra_builders.shorthand import Json
from dra_cases.turns import NOW, Play
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster.failed_nodes import note_failed_request, note_refused_binding
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read_as

FIRST = "default-271602d0"
CREATED = "2030-01-01T00:10:00Z"


def started(**status: Json) -> tuple[Play, Pod]:
    play = Play()
    types = {name: {"status": status.get(name, {})} for name in ("a", "b")}
    play.add({"pools": {"default": {}}, "types": types, "pods": {"p": {}}})
    pod = play.cluster.pod(ObjectKey("default", "p"))
    pod = replace(pod, metadata=replace(pod.metadata, creation_timestamp=CREATED))
    play.cluster.apply(pod)
    return play, pod


def planned(play: Play) -> str:
    (claim,) = play.turn().planned.created
    return claim.name


def after_failures(**times: str) -> str:
    return planned(started(**{kind: {"lastNodeFailure": time} for kind, time in times.items()})[0])


def test_a_failure_before_the_pod_was_made_changes_no_name() -> None:
    assert after_failures() == after_failures(a="2030-01-01T00:09:59Z") == FIRST


def test_each_failure_of_any_type_of_the_pool_gives_another_name_and_always_the_same() -> None:
    histories = [{}, {"a": CREATED}, {"a": CREATED, "b": "2030-01-01T00:20:00Z"}, {"a": NOW, "b": CREATED}]
    names = [after_failures(**times) for times in histories]

    assert len(set(names)) == len(histories)
    assert names == [after_failures(**times) for times in histories]


def after_failed_request(uid: str, generation: int, *, seen_after: float = 0) -> str:
    play, pod = started()
    raw = {
        "metadata": {"name": "p", "namespace": "default", "uid": uid, "generation": generation},
        "spec": {"podName": "p", "podUID": pod.metadata.uid, "selectedNode": FIRST},
        "status": {"phase": "Failed", "reason": "device binding timeout"},
    }
    note_failed_request(play.cluster, pod, read_as(BindRequest, raw), seconds_of(NOW) + seen_after)
    return planned(play)


def test_each_failed_bind_gives_another_name_whenever_it_is_seen() -> None:
    names = [after_failed_request("u", 1), after_failed_request("u", 2), after_failed_request("v", 1)]

    assert len({FIRST, *names}) == 4
    assert after_failed_request("u", 1, seen_after=-100) == names[0]


def test_a_plain_pod_whose_binding_was_refused_gets_no_name_twice() -> None:
    play, pod = started()
    names = [planned(play)]
    for number in range(3):
        play.cluster.inventory.forget(names[-1])
        note_refused_binding(play.cluster, pod, names[-1], seconds_of(NOW) + number)
        names.append(planned(play))

    assert len(set(names)) == 4
