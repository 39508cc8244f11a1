"""Writes all generated files under manifests/: `python -m dra_manifests`."""

from dra_manifests.chart_files import COPIED_CRDS, chart_files
from dra_manifests.rendered_files import rendered_files
from dra_tools.programs import find


def main() -> None:
    """The chart first, since the rest is rendered from it."""
    find("helm")
    for stale in COPIED_CRDS.glob("*"):
        stale.unlink()
    for files in (chart_files, rendered_files):
        for path, text in files().items():
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)


if __name__ == "__main__":
    main()
