"""What the tour shows in a terminal."""

from io import StringIO

from rich.console import Console

from dra_demo.rows import Row
from dra_demo.show import Screen, what_went_wrong


def test_a_low_terminal_shows_the_newest_pods_and_all_of_them_in_the_end():
    shown = StringIO()
    screen = Screen(Console(file=shown, force_terminal=True, width=80, height=12, _environ={}))
    with screen.live():
        screen.update([Row(pod=f"pod-{number:02}", asks="a GPU") for number in range(30)])
        assert ("pod-00" in shown.getvalue(), "pod-29" in shown.getvalue()) == (False, True)
    assert "pod-00" in shown.getvalue()


def test_a_failed_tour_is_reported_from_its_first_false_finding_or_else_by_its_end():
    assert what_went_wrong("one\n✓ a\n\ntwo\n✗ b\n\nthree\n✗ c\n", "") == "two\n✗ b\n\nthree\n✗ c\n"
    assert what_went_wrong("one\n✓ a\n\ntwo\n", "Traceback\n") == "Traceback\ntwo\n"
