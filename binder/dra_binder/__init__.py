"""Carries a BindRequest out, or undoes it, through small ports."""

from dra_deprecated.old_places import keep_old_modules

keep_old_modules(__name__)
