"""The command line: plays the scheduler on files, and explains a live cluster."""

from dra_deprecated.old_places import keep_old_modules

keep_old_modules(__name__)
