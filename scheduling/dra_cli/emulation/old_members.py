"""Deprecated members of `LoadedManifests`, which only old programs use."""

from typing import Any

import msgspec
from msgspec.structs import replace

from dra_cli.emulation.simulated_settings import simulated_settings
from dra_deprecated.old_members import OldAttribute, warn
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings


class _SettingKeywords(msgspec.StructMeta):
    """The metaclass of a struct that takes single settings as keywords, as earlier releases did."""

    def __call__(cls, **keywords: Any) -> Any:  # noqa: ANN401, N805  makes the struct
        for name in keywords.keys() & SchedulerSettings.__struct_fields__:
            warn(cls.__name__, name, f"settings.{name}")
            keywords["settings"] = replace(keywords.get("settings", simulated_settings()), **{name: keywords.pop(name)})
        return super().__call__(**keywords)


class OldLoadedManifests(msgspec.Struct, metaclass=_SettingKeywords, frozen=True):
    """The settings one by one."""

    scheduler_names = OldAttribute("settings.scheduler_names")
    gpu = OldAttribute("settings.gpu")
    topology_args = OldAttribute("settings.topology_args")
    eviction = OldAttribute("settings.eviction")
    close_attributes = OldAttribute("settings.close_attributes")
    reservation_seconds = OldAttribute("settings.reservation_seconds")
    ready_seconds = OldAttribute("settings.ready_seconds")
    replacement_seconds = OldAttribute("settings.replacement_seconds")
