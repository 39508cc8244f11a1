"""`python -m dra_showcase` writes the example cluster anew."""

import gzip
import json

from dra_cli.manifests.load import DUMPED_AT
from dra_cli.manifests.shipped_files import WEB_VIEW_EXAMPLE
from dra_scheduling.model.metadata.format_versions import DUMP_VERSION, FORMAT_VERSION
from dra_scheduling.wire import write
from dra_showcase.morning import NOON, Morning


def main() -> None:
    """Write the objects at noon as a dump. The same objects give the same bytes."""
    metadata = {"annotations": {DUMPED_AT: NOON, DUMP_VERSION: str(FORMAT_VERSION)}}
    dump = {"apiVersion": "v1", "kind": "List", "metadata": metadata, "items": list(map(write, Morning().play()))}
    WEB_VIEW_EXAMPLE.write_bytes(gzip.compress(json.dumps(dump, indent=1).encode(), mtime=0))


if __name__ == "__main__":
    main()
