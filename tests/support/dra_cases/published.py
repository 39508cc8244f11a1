"""What a scheduler publishes of its settings."""

from dra_operator.settings import Settings
from dra_scheduling.settings.published import PUBLISHED_SETTINGS, published_text


def settings_record(text=None, **variables):
    """Return the DeviceUsage of a scheduler with these variables, or with this text in place of its settings."""
    settings = Settings.from_environment({"DRA_ROLES": "scheduler", **variables})
    metadata = {
        "name": settings.own_shard.record_name if settings.own_shard else "default",
        "annotations": {PUBLISHED_SETTINGS: text or published_text(settings, settings.shard, settings.shard_label)},
    }
    status = {"since": "2026-01-01T00:00:00Z", "until": "2026-01-01T00:00:00Z"}
    return {"apiVersion": "dra-scheduler.dev/v1alpha1", "kind": "DeviceUsage", "metadata": metadata, "status": status}
