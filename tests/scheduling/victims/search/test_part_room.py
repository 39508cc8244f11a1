"""The proofs that spare searches among partitions, shares and models. They refuse only what a search would."""

from math import inf
from random import Random

import pytest

from dra_builders import nvidia
from dra_builders.gpu_worlds import GPU_CLASS, NOW
from dra_builders.shorthand import merged
from dra_cases.call_counts import calls_to
from dra_cases.gpu_clusters import objects
from dra_loop.loop import Loop
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cycle.attempts.idle_room import IdleRoom, sizes_of
from dra_scheduling.cycle.pending.queue_state import IdleRoomState
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.devices.partitionable_devices import CounterState
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.pods import Pod, claim_keys
from dra_scheduling.victims import move_gain
from dra_scheduling.victims.actions import find_victims, may_join_moves
from dra_scheduling.victims.combined_rights import CombinedRights
from dra_scheduling.victims.consolidation import Consolidate, SpareDevices
from dra_scheduling.victims.eviction_units import cost_of
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import waiting_preemptor
from dra_scheduling.victims.reclaim_and_move import ReclaimAndMove
from dra_scheduling.victims.room_times import RoomTimes
from dra_scheduling.victims.search import candidates
from dra_scheduling.victims.search.bounds import RoomBound
from dra_scheduling.victims.search.domain_search import DomainSearch
from dra_scheduling.victims.search.move_targets import MoveTargets
from dra_scheduling.victims.search.trials import Trials
from dra_scheduling.victims.search.victim_search import VictimSearch
from dra_scheduling.victims.settings import DEFAULT_EVICTION
from dra_scheduling.wire import read

CARD = {"name": "r", "class": GPU_CLASS}
MOVABLE = {"moves": True, "started": 60}


@pytest.fixture(autouse=True)
def two_cards(monkeypatch):
    monkeypatch.setattr(nvidia, "CARDS", 2)


def slices_of(node):
    """The first word of a node's name says what it publishes."""
    if not node.startswith("plain"):
        return nvidia.partitioned(node) if node.startswith("mig") else nvidia.shared(node)
    (made,) = nvidia.shared(node)
    whole = {"allowMultipleAllocations": False, "capacity": {"memory": {"value": nvidia.SHARED_MEMORY}}}
    return [merged(made, {"spec": {"devices": [card | whole for card in made["spec"]["devices"]]}})]


def request_of(size):
    """A size is None for a card, GiB for a share, or a profile."""
    return CARD if size is None else nvidia.share(f"{size}Gi") if isinstance(size, int) else nvidia.partition(size)


def running(node, card, size=None, start=0, **terms):
    device = nvidia.PROFILES[size].device_name(card, start) if isinstance(size, str) else f"gpu-{card}"
    held = f"{nvidia.DRIVER}/{node}/{device}"
    if node.startswith("shared"):
        held = {"device": held, "takes": request_of(size)["takes"] if size else {"memory": nvidia.SHARED_MEMORY}}
    return {"runs": node, "wants": {"requests": [request_of(size)], "has": [held]}, "queue": "b", **MOVABLE, **terms}


def waiting(size=None, cards=1, **terms):
    return {"wants": {"requests": [request_of(size) | {"count": cards}]}, "queue": "a", **terms}


def world_of(nodes, pods, quotas, **more):
    pods = {name: merged(pod, {"wants": {"users": [name]}} if "runs" in pod else {}) for name, pod in pods.items()}
    published = [*nvidia.device_classes(), *(made for node in nodes for made in slices_of(node))]
    labelled = {node: {"cpu": 64, "labels": {"model": "xy"[number % 2]}} for number, node in enumerate(nodes)}
    own = objects({"nodes": labelled, "pods": pods, "quotas": quotas, **more})
    return Loop([*map(read, published), *own], DEFAULT_SETTINGS, NOW)


def job_of(world, name="w"):
    occupants = Occupants(world.cluster)
    occupants.refresh(world.now)
    pods = [pod for pod in world.objects if isinstance(pod, Pod) and pod.metadata.name.partition("-")[0] == name]
    return occupants, waiting_preemptor(world.cluster, pods)


def victims_in(world, name="w"):
    found = find_victims(*job_of(world, name), DEFAULT_EVICTION, world.now).victims
    return found and sorted(victim.pod.metadata.name for victim in found.pods)


def drop_proofs(monkeypatch):
    monkeypatch.setattr(SpareDevices, "is_enough", lambda *_: True)
    monkeypatch.setattr(SpareDevices, "may_take", lambda *_: True)
    monkeypatch.setattr(SpareDevices, "after_moves", lambda *_: inf)
    monkeypatch.setattr(ReclaimAndMove, "rules_out", lambda *_: None)
    monkeypatch.setattr(MoveTargets, "any_has_place", lambda *_: True)
    monkeypatch.setattr(MoveTargets, "opens_to", lambda *_: None)
    monkeypatch.setattr(CombinedRights, "exceeds_share_with", lambda *_: False)
    monkeypatch.setattr(CombinedRights, "rules_out", lambda *_: None)
    monkeypatch.setattr(candidates.Candidates, "lacks_only_room", lambda *_: False)
    for rights in (CombinedRights, ReclaimAndMove):
        monkeypatch.setattr(rights, "hopeless", lambda *_: {})


def assert_proofs_spare_all_trials(world, monkeypatch):
    found = []
    (with_proofs,) = calls_to(lambda: found.append(victims_in(world)), Trials.place)
    drop_proofs(monkeypatch)
    (without,) = calls_to(lambda: found.append(victims_in(world)), Trials.place)
    assert found == [None, None]
    assert with_proofs == 0 < without


def fits(world, name):
    cluster = world.cluster
    with cluster.statement() as statement:
        return Trials(cluster, statement, job_of(world, name)[1].pods, SearchBudget()).place(cluster.nodes)


def full(node, **terms):
    if node.startswith("plain"):
        return {f"{node}-{card}": running(node, card, **terms) for card in range(2)}
    parts = ((0, "4g.40gb"), (4, "2g.20gb")) if node.startswith("mig") else ((0, 40), (1, 36))
    return {f"{node}-{card}-{at}": running(node, card, size, at, **terms) for card in range(2) for at, size in parts}


def with_models(**quotas):
    models = [{"name": name, "nodeSelector": {"model": name}, "quota": quota} for name, quota in quotas.items()]
    return {"quota": sum(quotas.values()), "spec": {"deviceResources": models}}


@pytest.mark.parametrize("node", ["mig", "shared"])
def test_the_rests_of_full_cards_make_no_pod_movable(node, monkeypatch):
    pods = full(node) | {"p0": running("plain0", 0), "p1": running("plain1", 0)}
    pods |= {f"fixed{number}": running(f"plain{number}", 1, priority=90) for number in range(2)}

    assert_proofs_spare_all_trials(
        world_of([node, "plain0", "plain1"], pods | {"w": waiting()}, {"a": 0, "b": 6}), monkeypatch
    )


def test_a_share_leaves_a_whole_card_for_the_rest_of_a_shared_one():
    pods = {"small": running("plain", 0, 8), "fixed": running("plain", 1, priority=90), "w": waiting()}
    pods |= {f"s{card}": running("shared", card, 70, priority=90) for card in range(2)}

    assert victims_in(world_of(["plain", "shared"], pods, {"a": 1, "b": 4})) == ["small"]


def test_a_partition_moves_on_its_card_with_the_engine_that_only_it_has():
    pods = {"media": running("mig", 0, "1g.10gb+me"), "fixed": running("mig", 1, priority=90), "w": waiting("4g.40gb")}

    assert victims_in(world_of(["mig"], pods, {"a": 1, "b": 2})) == ["media"]


def test_a_partition_follows_into_the_rest_of_a_card_that_is_cleared_for_another_member(monkeypatch):
    monkeypatch.setattr(move_gain, "GAINED_SECONDS", 36_000.0)
    fixed = [("mig0", 0, "2g.20gb", 4), ("mig0", 1, "4g.40gb"), ("mig0", 1, "2g.20gb", 4), ("mig1", 1), ("plain", 0)]
    pods = {f"fixed{number}": running(*place, priority=90) for number, place in enumerate(fixed)}
    pods |= {"part": running("mig0", 0, "3g.40gb"), "whole": running("mig1", 0)}
    pods |= {"w": waiting("4g.40gb", group="g", count=2)}
    world = world_of(["mig0", "mig1", "plain"], pods, {"a": 2, "b": 6}, groups={"g": {"min": 2, "queue": "a"}})

    assert victims_in(world) == ["part", "whole"]


def test_own_partitions_on_other_nodes_do_not_make_a_borrower_try_moves_or_reclaims(monkeypatch):
    pods = full("mig", queue="a", priority=60) | full("plain0") | full("plain1")
    pods |= {name: pods[name] | {"priority": 10} for name in ("mig-0-0", "mig-1-0")}
    pods |= {"w": waiting(priority=50), "short": waiting(cards=2, queue="c")}
    world = world_of(["mig", "plain0", "plain1"], pods, {"a": 2, "b": 2, "c": 2})

    assert_proofs_spare_all_trials(world, monkeypatch)


def test_a_borrower_whose_own_victims_are_too_small_for_its_share_has_no_search_for_moves():
    pods = full("mig", queue="a", priority=60) | full("plain0") | full("plain1")
    pods |= {"mig-0-0": pods["mig-0-0"] | {"priority": 10}, "w": waiting(priority=50), "short": waiting(queue="c")}
    world = world_of(["mig", "plain0", "plain1"], pods, {"a": 2, "b": 3, "c": 1})

    assert not may_join_moves(*job_of(world), DEFAULT_EVICTION)


@pytest.mark.parametrize(("count", "may_join"), [(3, True), (4, False)])
def test_a_gang_that_is_above_its_share_with_any_mix_of_models_has_no_search_for_moves(count, may_join):
    """Its share has room for one more of each model, and its own victim frees a third GPU."""
    pods = full("plain0", queue="a", priority=60) | full("plain1") | full("plain2") | full("plain3")
    pods["plain0-0"] |= {"priority": 10}
    pods |= {"w": waiting(priority=50, group="g", count=count), "short": waiting(cards=2, queue="c", count=4)}
    quotas = {"a": with_models(x=2, y=0) | {"weight": 0}, "b": with_models(x=0, y=0), "c": with_models(x=1, y=2)}
    nodes = [f"plain{number}" for number in range(4)]
    world = world_of(nodes, pods, quotas, groups={"g": {"min": count, "queue": "a"}})

    assert may_join_moves(*job_of(world), DEFAULT_EVICTION) is may_join


def test_a_borrower_tries_no_move_on_a_node_of_a_model_that_takes_it_above_its_share(monkeypatch):
    """Its share has room for one more of the model y, whose node has neither victims nor movable pods."""
    pods = full("plain1", queue="c", priority=60) | full("plain2", queue="a", priority=60)
    for name, card, size, priority in (("own", 0, 8, 10), ("fixed", 0, 60, 60), ("movable", 1, 8, 50)):
        pods[name] = running("shared", card, size, queue="a", priority=priority)
    pods |= {"small": running("shared", 0, 8, priority=60), "w": waiting(priority=50)}
    pods |= {"short": waiting(cards=2, queue="c", count=4)}
    quotas = {"a": with_models(x=0, y=1) | {"weight": 0}, "b": with_models(x=0, y=0), "c": with_models(x=2, y=2)}

    assert_proofs_spare_all_trials(world_of(["shared", "plain1", "plain2"], pods, quotas), monkeypatch)


def own_shares_on_other_cards():
    """The borrower's own victims would make room in its share, but free a card only one at a time."""
    pods = {f"own{card}": running("shared", card, 44, queue="a", priority=10) for card in range(2)}
    pods |= {
        f"s{card}-{at}": running("shared", card, 8, queue="a", priority=50) for card in range(2) for at in range(4)
    }
    pods |= full("plain") | {"w": waiting(priority=50), "short": waiting(cards=2, queue="c")}
    return world_of(["shared", "plain"], pods, {"a": {"quota": 1, "weight": 0}, "b": 0, "c": 2})


def test_a_borrowers_moves_are_judged_before_their_trial(monkeypatch):
    assert_proofs_spare_all_trials(own_shares_on_other_cards(), monkeypatch)


def test_a_borrower_that_moves_pods_prices_no_set_with_shares_of_other_cards(monkeypatch):
    world = own_shares_on_other_cards()
    (few,) = calls_to(lambda: victims_in(world), cost_of)
    drop_proofs(monkeypatch)
    (many,) = calls_to(lambda: victims_in(world), cost_of)

    assert 10 * few < many


def test_all_victims_together_are_not_searched_again_where_only_borrowers_run(monkeypatch):
    def domains(others):
        nodes = [f"plain{number}" for number in range(others)]
        pods = {name: pod for node in nodes for name, pod in full(node, moves=False, priority=60, budget="all").items()}
        pods |= {"own": running("plain", 0, queue="a", priority=10), "fixed": running("plain", 1, queue="c")}
        pods["w"] = waiting(cards=2, priority=50)
        world = world_of(["plain", *nodes], pods, {"a": 4, "b": 0, "c": 1}, budgets={"all": 0})
        return calls_to(lambda: victims_in(world), DomainSearch.__init__)[0]

    more = domains(4) - domains(2)
    drop_proofs(monkeypatch)

    assert 0 < more < domains(4) - domains(2)


def test_a_search_is_not_repeated_on_own_models_if_it_failed_only_on_those(monkeypatch):
    pods = full("plain0", moves=False) | full("plain1", moves=False) | {"w": waiting(cards=2)}
    world = world_of(["plain0", "plain1"], pods, {"a": with_models(x=2, y=0), "b": with_models(x=1, y=2)})
    (runs,) = calls_to(lambda: victims_in(world), VictimSearch.run)
    monkeypatch.setattr("dra_scheduling.victims.actions._Searches._has_quota_on", lambda *_: False)

    assert calls_to(lambda: victims_in(world), VictimSearch.run) == [runs + 1]
    assert victims_in(world) is None


def test_the_nodes_without_a_borrowers_own_victims_share_one_look_at_its_share():
    def looks(others):
        nodes = [f"plain{number}" for number in range(others)]
        pods = full("mig", queue="a", priority=60) | {name: pod for node in nodes for name, pod in full(node).items()}
        pods |= {name: pods[name] | {"priority": 10} for name in ("mig-0-0", "mig-1-0")}
        pods |= {"w": waiting(priority=50), "short": waiting(cards=2, queue="c")}
        world = world_of(["mig", *nodes], pods, {"a": 2, "b": 2 * others - 2, "c": 2})
        return calls_to(lambda: victims_in(world), CombinedRights.exceeds_share_with)

    assert looks(6) == looks(2) > [1]


@pytest.mark.parametrize("quota", [0, {"quota": 0, "limit": 2}], ids=["", "at its limit"])
@pytest.mark.parametrize("sort", ["plain", "mig", "shared"])
def test_in_a_large_cluster_no_node_is_counted_that_has_neither_a_victim_nor_room(sort, quota, monkeypatch):
    monkeypatch.setattr(candidates, "MANY_NODES", 0)

    def counted(others):
        nodes = [f"{sort}{number}" for number in range(others)]
        pods = {name: pod for node in nodes for name, pod in full(node, moves=False).items()}
        pods |= full("plain", queue="a", priority=10, moves=False) | {"w": waiting(cards=3, priority=50)}
        world = world_of(["plain", *nodes], pods, {"a": quota, "b": 2 * others + 2})
        return calls_to(lambda: victims_in(world), RoomBound.__init__)

    assert counted(3) == counted(1) > [0]


@pytest.mark.parametrize(("node", "size"), [("plain1", None), ("mig", "4g.40gb"), ("shared", 60)])
def test_a_job_at_its_limit_gets_the_idle_card_of_a_node_without_victims(node, size, monkeypatch):
    monkeypatch.setattr(candidates, "MANY_NODES", 0)
    pods = {"own": running("plain0", 0, queue="a", priority=10), "fixed": running(node, 0, priority=90)}
    pods["w"] = waiting(size, priority=50, selector={"model": "y"})

    assert victims_in(world_of(["plain0", node], pods, {"a": {"quota": 1, "limit": 1}, "b": 1})) == ["own"]


def test_no_move_is_tried_while_the_fair_share_of_a_model_protects_the_only_borrower(monkeypatch):
    both = {"requests": [CARD | {"count": 2}], "has": [f"{nvidia.DRIVER}/plain2/gpu-{card}" for card in range(2)]}
    pods = full("plain0") | full("plain1") | {"pair": running("plain2", 0, queue="c") | {"wants": both}, "w": waiting()}
    quotas = {"a": with_models(x=0, z=2), "b": with_models(x=2, y=2), "c": with_models(x=1) | {"weight": 0}}

    assert_proofs_spare_all_trials(world_of(["plain0", "plain1", "plain2"], pods, quotas), monkeypatch)


def idle_room_of(world):
    occupants = Occupants(world.cluster)
    return IdleRoom(world.cluster, IdleRoomState(), lambda: occupants)


def may_fit(world, name):
    idle = idle_room_of(world)
    idle.look()
    return idle.may_fit(sizes_of(world.cluster, job_of(world, name)[1].demands), only_news=False)


@pytest.mark.parametrize(("node", "small", "large"), [("mig", "3g.40gb", "4g.40gb"), ("shared", 32, 48)])
def test_the_rest_of_a_card_is_idle_room_only_for_what_fits_into_it_and_only_once_it_is_free(node, small, large):
    jobs = {"small": waiting(small), "large": waiting(large), "whole": waiting()}
    world = world_of([node], full(node) | jobs, {"a": 0, "b": 2})
    idle, sizes = idle_room_of(world), {}

    def fitting():
        idle.look()
        sizes.update({name: sizes_of(world.cluster, job_of(world, name)[1].demands) for name in jobs})
        return [name for name in jobs if idle.may_fit(sizes[name], only_news=True)]

    assert fitting() == []
    world.api.delete(world.find(Pod, f"{node}-0-{4 if node == 'mig' else 1}"))
    assert fitting() == ["small"]


def test_a_share_that_comes_free_after_its_pod_is_news_for_a_gang_that_also_needs_reserved_room(monkeypatch):
    pods = full("shared") | {"p": running("plain", 0), "w": waiting(32, group="g", count=2)}
    world = world_of(["shared", "plain"], pods, {"a": 0, "b": 4}, groups={"g": {"min": 2, "queue": "a"}})
    monkeypatch.setattr(IdleRoom, "_reservation_on", lambda _, node: int(node == "plain"))
    idle, sizes = idle_room_of(world), sizes_of(world.cluster, job_of(world)[1].demands)
    (claim,) = claim_keys(pod := world.find(Pod, "shared-0-1")).values()
    world.drop(Pod, pod.metadata.name)
    idle.look()
    idle.forget_fresh()
    assert not idle.may_fit(sizes, only_news=False)

    world.drop(ResourceClaim, claim.name)
    idle.look()

    assert idle.may_fit(sizes, only_news=True)


def random_world(seed):
    """Return a nearly full cluster of all sorts of nodes, in which the jobs j0 to j3 wait."""
    dice, pods = Random(seed), {}
    nodes = [f"{sort}{number}" for number, sort in enumerate(dice.choices(("plain", "mig", "shared"), k=4))]
    profiles = [name for layout in nvidia.LAYOUTS for name in layout.values()]
    for node, card in ((node, card) for node in nodes for card in range(2)):
        parts = {0: dice.choice((None, None, 16))}
        if dice.random() < 0.8 and not node.startswith("plain"):
            shares = dict(enumerate(dice.choice(((40, 24, 8), (24, 24, 24), (40, 36), (16, 60)))))
            parts = dice.choice(nvidia.LAYOUTS) if node.startswith("mig") else shares
        for start, size in parts.items() if parts != {0: 16} or not node.startswith("mig") else ():
            terms = {"queue": dice.choice("aabbc"), "priority": dice.choice((10, 50, 50, 60))}
            pods |= (
                {f"{node}-{card}-{start}": running(node, card, size, start, **terms)} if dice.random() < 0.88 else {}
            )
    for number in range(4):
        size = dice.choice((None, None, dice.choice(profiles), dice.choice((8, 24, 40))))
        terms = {"queue": dice.choice("abc"), "priority": 50} | ({"group": "g", "count": 2} if not number else {})
        pods[f"j{number}"] = waiting(size, dice.choice((1, 1, 2)), **terms)
    quotas = {queue: {"quota": dice.randrange(4), "weight": dice.choice((1, 1, 3))} for queue in "abc"}
    if seed % 3 == 0:
        quotas = {queue: with_models(**{model: dice.randrange(3) for model in "xyz"}) for queue in "abc"}
    return world_of(nodes, pods, quotas, groups={"g": {"min": 2, "queue": pods["j0"]["queue"]}})


@pytest.mark.parametrize("seed", range(12))
def test_the_proofs_refuse_no_job_that_has_room_or_victims_without_them(seed, monkeypatch):
    world, refused = random_world(seed), []
    for name in ("j0", "j1", "j2", "j3"):
        if fits(world, name):
            assert may_fit(world, name)
        elif victims_in(world, name) is None:
            refused.append(name)

    drop_proofs(monkeypatch)

    assert {name: victims_in(world, name) for name in refused} == dict.fromkeys(refused)


@pytest.mark.parametrize("seed", range(12))
def test_a_search_that_skips_the_nodes_without_victims_and_room_finds_the_same_among_parts(seed, monkeypatch):
    world = random_world(seed)
    found = {name: victims_in(world, name) for name in ("j0", "j1", "j2", "j3") if not fits(world, name)}

    monkeypatch.setattr(candidates, "MANY_NODES", 0)

    assert {name: victims_in(world, name) for name in found} == found


@pytest.mark.parametrize(("node", "size"), [("mig", None), ("mig", "4g.40gb"), ("shared", None), ("shared", 60)])
def test_counting_finds_the_card_that_is_free_first_without_a_search_of_the_cluster(node, size):
    pods = full(node) | full("plain", spec={"activeDeadlineSeconds": 9_000})
    for name, seconds in zip(full(node), (4_000, 5_000, 1_000, 2_000), strict=True):
        pods[name] |= {"spec": {"activeDeadlineSeconds": seconds}}
    world = world_of([node, "plain"], pods | {"w": waiting(size)}, {"a": 0, "b": 4})
    times = RoomTimes(*job_of(world), world.now)

    room = times.soonest(times.counted(), may_search=False)

    assert room.time == world.now - MOVABLE["started"] + (1_000 if size == "4g.40gb" else 2_000)


@pytest.mark.parametrize("promised", [None, "4g.40gb", "2g.20gb"])
def test_partitions_that_are_promised_to_a_job_do_not_count_as_coming_free_for_the_next(promised):
    pods = {name: pod | {"moves": False, "spec": {"activeDeadlineSeconds": 4_000}} for name, pod in full("mig").items()}
    pods = {name: pod | {"priority": 10 if name.startswith("mig-0") else 90} for name, pod in pods.items()}
    pods["mig-0-4"] |= {"priority": 90} if promised else {}
    jobs = {"first": waiting(promised, queue="b", priority=60), "w": waiting("4g.40gb", queue="b", priority=50)}
    world = world_of(["mig"], pods | jobs, {"b": 2})
    world.decide()
    assert world.cluster.placements.promise_of(world.find(Pod, "first").metadata.uid)
    times = RoomTimes(*job_of(world), world.now)

    assert times.soonest(times.counted(), may_search=False)
    assert calls_to(lambda: victims_in(world), Trials.place) == [0]


@pytest.mark.parametrize(("node", "size"), [("mig", "1g.20gb"), ("shared", 10)])
def test_counting_rules_out_moves_of_parts_that_lose_more_by_their_stop_than_the_job_gains(node, size):
    parts = nvidia.LAYOUTS[4].items() if node == "mig" else enumerate((40, 16, 10, 10))
    pods = {f"p{at}": running(node, 0, part, at, queue="a", priority=50) for at, part in parts}
    pods |= {"fixed": running(node, 1, priority=90), "w": waiting(size, priority=50)} | full("plain")
    occupants, job = job_of(world_of([node, "plain"], pods, {"a": 3, "b": 1}))

    assert not Consolidate(occupants, job).worth_moving((node,), ())


def test_a_trial_that_is_repeated_or_rolled_back_adds_up_no_counters_again():
    world = world_of(["mig"], full("mig") | {"w": waiting("4g.40gb")}, {"a": 0, "b": 2})
    cluster, (occupants, job) = world.cluster, job_of(world)

    def fits_without(*names):
        with cluster.statement() as statement:
            trials = Trials(cluster, statement, job.pods, SearchBudget())
            trials.evict_only(occupants.of(world.find(Pod, name) for name in names))
            return bool(trials.place(cluster.nodes))

    def play():
        assert [fits_without("mig-0-0"), fits_without(), fits_without("mig-0-4")] == [True, False, False]

    play()
    assert calls_to(play, CounterState.of.__func__) == [0]


def test_the_free_partitions_follow_a_slice_that_takes_counters_away():
    world = world_of(["mig"], full("mig") | {"w": waiting("1g.10gb")}, {"a": 0, "b": 2})
    assert fits(world, "w")

    for made in slices_of("mig"):
        for counters in made["spec"].get("sharedCounters", ()):
            counters["counters"] = {name: {"value": "1"} for name in counters["counters"]}
        world.put(read(made))

    assert not fits(world, "w")
