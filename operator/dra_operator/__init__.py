"""Watches a cluster with Kopf, runs the scheduling cycle and feeds the binder.

`kopf run -m dra_operator --all-namespaces` imports this package for its handlers.
"""

import sys

from dra_deprecated.old_places import keep_old_modules

keep_old_modules(__name__)

# Kopf takes a second to import, and `dra-operator --help` comes by here as well.
if "kopf" in sys.modules:
    import dra_operator.program  # noqa: F401  registers them
