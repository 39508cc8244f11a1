"""The style sheet's colours can be read and told apart, and queues keep their marks."""

import math
import re
from itertools import combinations
from pathlib import Path

import pytest

from dra_cli import ui
from dra_cli.ui.queue_marks import COLOURS, NO_QUEUE, QueueMarks

STYLE = (Path(ui.__file__).parent / "static/style.css").read_text()
SCHEMES = {name: pair for name, *pair in re.findall(r"--([\w-]+): light-dark\((#\w+), (#\w+)\);", STYLE)}
QUEUE_COLOURS = re.findall(r"^\.q\d \{ --fill: (#\w+);", STYLE, re.MULTILINE)
TONES = ("good", "warn", "bad", "info")
# Machado, Oliveira and Fernandes (2009), at full severity, for linear RGB.
VISIONS = {
    "usual": ((1, 0, 0), (0, 1, 0), (0, 0, 1)),
    "protanopia": ((0.152, 1.053, -0.205), (0.115, 0.786, 0.099), (-0.004, -0.048, 1.052)),
    "deuteranopia": ((0.367, 0.861, -0.228), (0.280, 0.673, 0.047), (-0.012, 0.043, 0.969)),
    "tritanopia": ((1.256, -0.077, -0.179), (-0.078, 0.931, 0.148), (0.005, 0.691, 0.304)),
}
XYZ = ((0.4339, 0.3762, 0.1899), (0.2126, 0.7152, 0.0722), (0.0177, 0.1095, 0.8728))
"""Scaled so that white is 1 in each row."""


def linear(colour):
    values = (int(colour[at : at + 2], 16) / 255 for at in (1, 3, 5))
    return [one / 12.92 if one <= 0.04045 else ((one + 0.055) / 1.055) ** 2.4 for one in values]


def times(matrix, vector):
    return [min(1, max(0, sum(a * b for a, b in zip(row, vector, strict=True)))) for row in matrix]


def contrast(*colours):
    low, high = sorted(times(XYZ, linear(one))[1] + 0.05 for one in colours)
    return high / low


def lab(colour, vision):
    x, y, z = (one ** (1 / 3) for one in times(XYZ, times(VISIONS[vision], linear(colour))))
    return 116 * y - 16, 500 * (x - y), 200 * (y - z)


@pytest.mark.parametrize("scheme", [0, 1], ids=["light", "dark"])
def test_text_and_edges_have_the_contrast_of_wcag_aa(scheme) -> None:
    texts = [(ink, ground) for ink in ("text", "muted", "accent", *TONES) for ground in ("page", "card", "sunken")]
    texts += [(ink, f"{tone}-ground") for tone in TONES for ink in (tone, "text", "accent")]
    least = dict.fromkeys(texts, 4.5) | {("edge", "card"): 3, ("used", "card"): 3}

    assert [pair for pair in least if contrast(*(SCHEMES[one][scheme] for one in pair)) < least[pair]] == []


def test_letters_can_be_read_on_every_queue_colour() -> None:
    (ink,) = re.findall(r"--on-queue: (#\w+);", STYLE)

    assert len(QUEUE_COLOURS) == COLOURS
    assert min(contrast(ink, one) for one in QUEUE_COLOURS) >= 4.5


@pytest.mark.parametrize("vision", VISIONS)
def test_the_first_five_queue_colours_stay_apart(vision) -> None:
    distances = {pair: math.dist(*(lab(one, vision) for one in pair)) for pair in combinations(QUEUE_COLOURS[:5], 2)}

    assert {pair: far for pair, far in distances.items() if far < 15} == {}


def test_no_two_queues_get_the_same_letters() -> None:
    names = ["speech", "serving", "sp", "team-a", "team-b", "7", "<b>", "", *(f"team-{one}" for one in range(200))]
    marks = QueueMarks(names)

    assert [marks(name).letters for name in names[:5]] == ["Sp", "Se", "S", "Ta", "Tb"]
    assert len({marks(name).letters for name in names}) == len(names)
    assert marks("no such queue") == marks(None) == NO_QUEUE
