"""Which shard owners name while they come, go and are replaced by namesakes."""

from dra_scheduling.jobs.members.membership import relay_key
from dra_scheduling.jobs.shard_scope import REMEMBERED, OwnerShards, owner_id
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.crds.podgroups import MANAGED_BY, PodGroup
from dra_scheduling.model.shards import SHARD_LABEL, Shard
from dra_scheduling.model.workloads import BatchJob

JOB_SET = OwnerReference("jobset.x-k8s.io/v1alpha2", "JobSet", "train", controller=True)
WORKFLOW = OwnerReference("argoproj.io/v1alpha1", "Workflow", "train", controller=True)


def meta(name, shard, *owners, created=""):
    labels = MANAGED_BY | ({SHARD_LABEL: shard} if shard else {})
    return ObjectMeta(name=name, namespace="n", labels=labels, owner_references=owners, creation_timestamp=created)


def followed(*objects, gone=()):
    owners = OwnerShards(Shard("a"))
    for one in objects:
        owners.follow(one, is_gone=False)
    for one in gone:
        owners.follow(one, is_gone=True)
    return owners


def test_the_newest_group_speaks_for_a_workload_in_any_order() -> None:
    old, new = PodGroup(meta("z", "a", JOB_SET, created="1")), PodGroup(meta("y", "", JOB_SET, created="2"))
    job = BatchJob(meta("part", "b", JOB_SET))
    for objects, gone in (((old, new, job), ()), ((job, new, old), ()), ((old, new, job), (old,))):
        assert followed(*objects, gone=gone).shard_of(owner_id("n", "Job", "part")) == "b"
    assert followed(job, old, gone=[old]).shard_of(owner_id("n", "Job", "part")) == "a"


def test_a_deleted_relay_does_not_speak_for_a_namesake() -> None:
    relay, name = PodGroup(meta(relay_key("n", WORKFLOW).name, "b", WORKFLOW)), owner_id("n", "Workflow", "train")
    assert (followed(relay).shard_of(name), followed(relay, gone=[relay]).shard_of(name)) == ("b", "")


def test_only_the_latest_deleted_owners_are_remembered_and_one_that_returns_is_not_among_them() -> None:
    jobs = [BatchJob(meta(str(number), "b")) for number in range(REMEMBERED + 2)]
    owners = followed(*jobs, gone=jobs[:1])
    owners.follow(jobs[0], is_gone=False)
    for one in jobs[1:]:
        owners.follow(one, is_gone=True)
    assert [owners.shard_of(owner_id("n", "Job", name)) for name in "012"] == ["b", "", "b"]


def test_owners_that_own_each_other_have_a_shard() -> None:
    one, other = (OwnerReference("batch/v1", "Job", name, controller=True) for name in "xy")
    changed = followed(BatchJob(meta("x", "", other))).follow(BatchJob(meta("y", "b", one)), is_gone=False)
    assert changed == {owner_id("n", "Job", name) for name in "xy"}
