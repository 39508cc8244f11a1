"""Reading long files of cases."""

from typing import Any

import yaml


def load_yaml(text: str) -> Any:
    """As `yaml.safe_load`, in a tenth of the time: every process of a run reads all cases before its first test."""
    return yaml.load(text, yaml.CSafeLoader)
