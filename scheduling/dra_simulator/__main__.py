"""`python -m dra_simulator`, the former way to start `dra`."""

import sys

from dra_cli.__main__ import main
from dra_deprecated.old_places import keep_old_names

keep_old_names(__name__)

if __name__ == "__main__":
    sys.exit(main())
