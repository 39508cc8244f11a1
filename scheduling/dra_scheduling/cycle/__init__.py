"""The scheduling loop. `STEPS` in `scheduler.py` lists all that it decides; the folders have the parts that do it."""

from dra_deprecated.old_places import keep_old_names

keep_old_names(__name__)
