"""What `dra explain`, `dra jobs`, `dra gangs` and the web view show to one user.

Each reads the cluster once, as its command does, and is then asked about one job after the other.
"""

import html
import io
import re
from collections.abc import Sequence
from contextlib import redirect_stderr
from typing import NamedTuple
from unittest.mock import patch

from dra_apiserver.server import MemoryServer
from dra_cli.commands.explain import run as explain
from dra_cli.commands.gangs import run as gangs
from dra_cli.commands.jobs import run as jobs
from dra_cli.commands.listings import Item, Listing
from dra_cli.sources.snapshots import CommandSnapshot, ReadScope, snapshots
from dra_cli.terminal.output import show
from dra_cli.ui.page_contract import PageRequest
from dra_cli.ui.routes import PageUrls
from dra_cli.ui.web_site import WebSite
from dra_cluster.virtual.rights import Rights
from dra_outlets.inputs import command_line
from dra_outlets.users import UsersCluster, logged_in
from dra_reports.explain.summary.wait_summary import WaitSummary
from dra_reports.listings.job_summaries import JobSummary, job_summaries
from dra_reports.text.blocks import Block
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.model.pods import Pod

MAIN = re.compile(r"<main\b.*</main>", re.DOTALL)
LINE_END = re.compile(r"</(?:p|div|h\d|tr|dd|li|summary|caption)>")
CELL_END = re.compile(r"</(?:t[dh]|dt)>")
TAG = re.compile(r"<[^>]*>")


class Shown(NamedTuple):
    """What one user sees of a job. The items are the records of `-o json`."""

    is_partial: bool
    unseen: frozenset[type]
    wait_summary: WaitSummary | None
    """None if `dra explain` does not take the pod for pending."""
    explain_item: Item
    explain: str
    job_summary: JobSummary
    jobs_item: Item
    """Replicas of one workload share it."""
    jobs: str
    """With `-o wide`, which has the message, and with the headers."""
    gangs_item: Item | None
    """None if `dra gangs` does not list the job."""
    gangs: str
    page: str


class Reader:
    """One user at the time `now`. Without `rights` it is an administrator."""

    def __init__(self, server: MemoryServer, now: str, namespace: str, rights: Rights | None = None) -> None:
        self._login, self._now = (server, namespace, rights), now
        self._explain = self._snapshot("explain", "pod", "any", "-o", "table")
        self._jobs = self._snapshot("jobs", "-o", "wide")
        self._gangs = self._snapshot("gangs", "-o", "table")
        with logged_in(*self._login):
            self._job_list, self._gang_list = jobs._listing(self._jobs), gangs._listing(self._gangs)  # noqa: SLF001  the commands without their printing
        self._site = self._web_site()

    def waiting(self) -> list[tuple[JobSummary, list[Pod]]]:
        """Return the jobs of `dra jobs` that wait, each with its pending pods, by name."""
        summaries, is_pending = job_summaries(self._jobs), self._jobs.cluster.is_pending
        return [
            (job, sorted(filter(is_pending, summaries.pods_of(key)), key=lambda pod: pod.key))
            for key, job in sorted(summaries.waiting.items())
        ]

    def has_running_pods(self, job: JobSummary) -> bool:
        """Whether the job's row in `dra jobs` has pods that are placed."""
        return any(one.placed for one in job_summaries(self._jobs).by_key.values() if one.row == job.row)

    def about(self, pod: ObjectKey) -> Shown:
        """Return what is shown about a pod and its job."""
        summaries = job_summaries(self._jobs)
        job = summaries.by_key[summaries.of_pod[pod]]
        self._explain.arguments.name = str(pod)
        with logged_in(*self._login), patch.object(explain, "summary_block", wraps=explain.summary_block) as printed:
            explained = explain._listing(self._explain)  # noqa: SLF001
        row, gang = _row_of(self._job_list, job), str(job.key)
        return Shown(
            is_partial=self._explain.is_partial,
            unseen=frozenset(self._explain.unseen),
            wait_summary=printed.call_args.args[1] if printed.called else None,
            explain_item=next(iter(explained.items.values())),
            explain=_text(explained.blocks),
            job_summary=job,
            jobs_item=self._job_list.items[row],
            jobs=_text(self._job_list.blocks_of([row]), is_wide=True),
            gangs_item=self._gang_list.items.get(gang),
            gangs=_text(self._gang_list.blocks_of([gang])) if gang in self._gang_list.items else "",
            page=_page_text(self._site.get(PageUrls("/", PageRequest(""))("job", *job.key)).html),
        )

    def _snapshot(self, *words: str) -> CommandSnapshot:
        arguments = command_line().parse_args([*words, "--now", self._now])
        with logged_in(*self._login), redirect_stderr(io.StringIO()):
            return next(snapshots(arguments, (Pod,), scope=ReadScope.PERMITTED))

    def _web_site(self) -> WebSite:
        """Return the site as `ClusterFeed` fills it, without its threads."""
        live = UsersCluster(*self._login)
        snapshot = CommandSnapshot(command_line().parse_args(["ui", "--now", self._now]), "cluster", live.namespace)
        changes = next(live.follow(*KIND_OF, partial=True))
        snapshot.set_server_version(live.server_version())
        snapshot.unseen, snapshot.is_partial = frozenset(kind.model for kind in live.unseen), live.is_partial
        snapshot.follow_settings([value for _, _, value in changes])
        for change in changes:
            snapshot.change(*change)
        return WebSite(snapshot, is_live=True)


def _row_of(listing: Listing, job: JobSummary) -> str:
    named = job.workload or job
    wanted = (named.kind, job.key.namespace, named.name)
    rows = [name for name, one in listing.items.items() if (one["kind"], one["namespace"], one["name"]) == wanted]
    return min(rows, key=lambda name: listing.items[name]["queue"] != job.queue)


def _text(blocks: Sequence[Block], *, is_wide: bool = False) -> str:
    show(blocks, out := io.StringIO(), is_wide=is_wide)
    return out.getvalue().rstrip()


def _page_text(page: str) -> str:
    """Return the text below the menu, a line for each paragraph and row."""
    lines = LINE_END.split(CELL_END.sub(" | ", MAIN.search(page)[0]))
    return "\n".join(filter(None, (" ".join(html.unescape(TAG.sub(" ", one)).split()).rstrip(" |") for one in lines)))
