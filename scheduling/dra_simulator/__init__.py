"""`testing`, for programs on the library, and the former paths of `dra_cli`."""

from dra_deprecated.old_places import keep_old_modules

keep_old_modules(__name__)
