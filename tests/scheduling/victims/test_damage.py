"""The order of plans. `order_of_plans.yaml` and `all_together.yaml` have its cases."""

import re
from pathlib import Path

from dra_scheduling.victims.damage import GRAVE, Damage

PAGE = (Path(__file__).parents[3] / "docs" / "use" / "preemption.md").read_text(encoding="utf-8")


def test_the_manual_lists_the_preferences_in_the_order_of_plans():
    listed = re.findall(r"^(\d+)\. .* <!-- (\w+) -->$", PAGE, re.MULTILINE)

    assert listed == [(str(number), field) for number, field in enumerate(Damage._fields, 1)]


def test_the_manual_names_the_damage_for_which_all_rights_are_tried():
    points = re.findall(r"\d+", re.search(r"Damage in the points (.*?) is \*grave\*", PAGE)[1])

    assert tuple(Damage._fields[int(point) - 1] for point in points) == GRAVE
