"""The pages of `dra ui` without a server or a browser."""

from dra_cli.arguments import parser
from dra_cli.sources.snapshots import CommandSnapshot, snapshots
from dra_cli.ui.web_site import WebSite

NOW = "2026-01-01T12:00:00Z"


def site_of_files(*words):
    """As `dra ui WORDS` serves it: `site_of_files("--example").get("/queues?queue=a").html`."""
    return WebSite(next(snapshots(parser("dra").parse_args(["ui", *map(str, words)]))))


def site_of_objects(objects, *words):
    """Of these objects as a cluster would list them; `site.snapshot.change(kind, key, value)` is a watch's event."""
    snapshot = CommandSnapshot(parser("dra").parse_args(["ui", "--now", NOW, *words]), "cluster")
    snapshot.add(objects)
    return WebSite(snapshot)
