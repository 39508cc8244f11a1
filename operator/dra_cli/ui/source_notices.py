"""What every page says about its source: that it is lost, or hidden or missing in part."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from http import HTTPStatus

from dra_cli.manifests.shipped_files import crd_files
from dra_cli.sources.live_cluster import ListRefusedError
from dra_cli.sources.reconnecting_cluster import ReconnectingCluster
from dra_cli.sources.snapshots import CommandSnapshot
from dra_cli.ui.sharing.read_rights import Kind, ReadRights
from dra_cli.ui.web_site import PageNotice
from dra_reports.text.blocks import counted
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.model.kinds import KIND_OF, ApiKind
from dra_scheduling.model.pods import Pod

MOST_DETAILS = 20
SHOWN_NAMESPACES = 5
AS_WRITTEN = (
    "Other namespaces, and whatever else you may not list, are hidden. "
    "Causes and places in line are what the scheduler has published."
)
INCOMPLETE = "Your rights do not reach every kind that the scheduler reads, so figures may be incomplete."


def cluster_notices(live: ReconnectingCluster, *, is_loaded: bool) -> list[PageNotice]:
    """Return the notices for the state of the watches."""
    notices = list(_troubles(dict(live.troubles), is_loaded=is_loaded))
    if is_loaded:
        notices += [*_hidden(live), *_absent(list(live.absent)), *_passed_over(list(live.unreadable.values()))]
    return notices


def file_notices(snapshot: CommandSnapshot) -> list[PageNotice]:
    """Return the notices for files. They say only where problems are: a message may quote an environment value."""
    places = [one._replace(message="") for one in snapshot.problems]
    notices = _passed_over(places, " The terminal says what is wrong.")
    names = {pod.spec.scheduler_name for pod in snapshot.by_key(Pod).values()}
    if names and names.isdisjoint(snapshot.arguments.scheduler_names):
        text = f"To see them as its jobs, start dra ui with --scheduler-name {','.join(sorted(names)[:MOST_DETAILS])}"
        notices.append(PageNotice("foreign", "info", "No pod of these files names this scheduler.", text))
    return notices


def visitor_notices(whole: Sequence[PageNotice], rights: ReadRights, unseen: Collection[Kind]) -> list[PageNotice]:
    """Return the notices for a user of a shared view. Those of the `whole` may name objects, so none is copied."""
    details = [f"You may not list: {_plurals(KIND_OF[kind] for kind in unseen)}."] if unseen else []
    if Pod in rights.everywhere:
        hidden = PageNotice("hidden", "info", "Some objects are hidden.", INCOMPLETE, details)
    elif own := sorted(name for kind, name in rights.local if kind is Pod):
        title = f"You see {'namespaces' if own[1:] else 'namespace'} {in_short(own, SHOWN_NAMESPACES)} only."
        hidden = PageNotice("hidden", "info", title, AS_WRITTEN, details)
    else:
        text = "A namespace appears once it has a job and you may list its pods, as with the role view."
        hidden = PageNotice("hidden", "warning", "There are no jobs that you may see.", text)
    text = "The pages show the last known state. The view's log has the cause."
    lost = PageNotice("cluster", "error", "The view cannot follow the cluster.", text)
    return [lost, hidden] if any(one.level == "error" for one in whole) else [hidden]


def _passed_over(problems: Sequence[InputProblem], hint: str = "") -> list[PageNotice]:
    if not problems:
        return []
    text = f"The pages leave out what cannot be read: {counted(len(problems), 'problem')}.{hint}"
    return [PageNotice("unreadable", "warning", "Some objects are passed over.", text, _some(map(str, problems)))]


def _troubles(troubles: dict[ApiKind | None, UnusableInputError], *, is_loaded: bool) -> Iterator[PageNotice]:
    state = "The pages show the last known state" if is_loaded else "There is nothing to show yet"
    logins = [error for error in troubles.values() if _is_of_login(error)]
    silences = [error for error in troubles.values() if not isinstance(error, ListRefusedError)]
    if logins:
        text = f"Log in again, as you would for kubectl; dra ui then goes on by itself. {state}."
        yield PageNotice("login", "error", "Your login has expired or was refused.", text, _messages(logins[:1]))
    elif silences:
        title = "The connection to the cluster is lost." if is_loaded else "There is no connection to the cluster."
        yield PageNotice("cluster", "error", title, f"{state}, and dra ui keeps trying.", _messages(silences[:1]))
    elif troubles:
        text = f"{state}, and dra ui keeps trying."
        if any(isinstance(one, ListRefusedError) and one.status == HTTPStatus.NOT_FOUND for one in troubles.values()):
            text += " dra doctor says what the cluster lacks."
        title = "The cluster refuses a list or a watch."
        yield PageNotice("refused", "error", title, text, _messages(troubles.values()))


def _is_of_login(error: UnusableInputError) -> bool:
    if isinstance(error, ListRefusedError):
        return error.status == HTTPStatus.UNAUTHORIZED
    return error.problems[0].object == "kubeconfig"


def _hidden(live: ReconnectingCluster) -> Iterator[PageNotice]:
    unseen, narrowed = list(live.unseen), list(live.narrowed)
    details = [f"You may not list: {_plurals(unseen)}."] if unseen else []
    details += [f"Only in namespace {live.namespace}: {_plurals(narrowed)}."] if narrowed else []
    if KIND_OF[Pod] in unseen:
        title = f"You may not list the pods of namespace {live.namespace}, nor those of all namespaces."
        yield PageNotice("hidden", "warning", title, "To see your own namespace: dra ui -n NAMESPACE.", details)
    elif KIND_OF[Pod] in narrowed:
        yield PageNotice("hidden", "info", f"You see namespace {live.namespace} only.", AS_WRITTEN, details)
    elif details:
        yield PageNotice("hidden", "info", "Some objects are hidden.", INCOMPLETE, details)


def _absent(absent: Sequence[ApiKind]) -> Iterator[PageNotice]:
    # The other optional kinds are behind feature gates of Kubernetes, and most clusters lack them.
    shipped = {path.stem for path in crd_files()}
    if ours := [kind for kind in absent if f"{kind.group}_{kind.plural}" in shipped]:
        text = f"The cluster does not define {_plurals(ours)}, so the pages show none. dra install prints the CRDs."
        yield PageNotice("crds", "warning", "CRDs are missing.", text)


def _plurals(kinds: Iterable[ApiKind]) -> str:
    return ", ".join(sorted(kind.plural + kind.qualifier for kind in kinds))


def _messages(errors: Iterable[UnusableInputError]) -> list[str]:
    return _some(f"{one.object or one.file}: {one.message}" for error in errors for one in error.problems)


def _some(lines: Iterable[str]) -> list[str]:
    ordered = sorted(lines)
    more = len(ordered) - MOST_DETAILS
    return [*ordered[:MOST_DETAILS], *([f"and {more} more"] if more > 0 else [])]
