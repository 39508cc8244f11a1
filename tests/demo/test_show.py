"""What the tour shows in a terminal."""

from io import StringIO

from rich.console import Console

from dra_demo.rows import Row
from dra_demo.show import Screen


def test_a_low_terminal_shows_the_newest_pods_and_all_of_them_in_the_end():
    shown = StringIO()
    screen = Screen(Console(file=shown, force_terminal=True, width=80, height=12, _environ={}))
    with screen.live():
        screen.update([Row(pod=f"pod-{number:02}", asks="a GPU") for number in range(30)])
        assert ("pod-00" in shown.getvalue(), "pod-29" in shown.getvalue()) == (False, True)
    assert "pod-00" in shown.getvalue()
