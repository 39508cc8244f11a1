"""A cluster as it is stored once the scheduler has said why its pods wait, and what two kinds of user see of it."""

from dra_cases.web_sites import site_of_objects
from dra_cases.written_pods import with_wait
from dra_cli.simulation.cluster import SimulatedCluster
from dra_operator.roles.scheduler.writers.queue_views import QueueViewSampler
from dra_reports.status.queue_positions import find_positions
from dra_reports.status.queue_views import namespace_lines
from dra_reports.status.wait_messages import wait_text
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.queue_views import QueueView
from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment


def with_waits(objects, *words):
    """The objects with the conditions of a first decision under the flags of `dra ui`. Nothing else is written."""
    snapshot = site_of_objects(objects, *words).snapshot
    played = SimulatedCluster(objects, snapshot.settings, (), snapshot.now)
    played.plan()
    texts = {
        key: wait_text(played.cluster, one) for key, one in played.outcomes.items() if not isinstance(one, Assignment)
    }
    return [with_wait(one, texts[one.key]) if isinstance(one, Pod) and one.key in texts else one for one in objects]


def both_sites(objects, *words):
    """The administrator's web view, and that of a user of the namespace `default`, who has its QueueView."""
    whole, views = site_of_objects(objects, *words), {}
    cluster, now = whole.snapshot.cluster, seconds_of(whole.snapshot.now)
    lines = namespace_lines(cluster, find_positions(cluster, now, -1))
    QueueViewSampler(cluster, views.update, "").run(cluster.charges.in_use(), lines, now)
    view = QueueView(ObjectMeta(name="default", namespace="default"), views["default"])
    own = site_of_objects([*(one for one in objects if KIND_OF[type(one)].is_namespaced), view], *words)
    own.snapshot.is_partial = True
    own.snapshot.unseen = frozenset(kind for kind, api in KIND_OF.items() if not api.is_namespaced)
    return whole, own
