"""`python -m dra_showcase.screenshot` makes the README's picture of the example cluster."""

import io
import sys
from pathlib import Path

from PIL import Image

from dra_browser.chromium import WIDE, BrowserTab, running_chromium
from dra_browser.served_view import ServedView

PICTURE = Path(__file__).parents[3] / "docs/use/web-view.png"
PAGE = "/devices"
COLOURS = 256
MARGIN = 15


def main() -> int:
    """Save the first screen of the page with a palette, which keeps the file small. Return 1 on a browser error."""
    with ServedView("--example") as view, running_chromium() as browser:
        tab = BrowserTab(browser, view.url)
        tab.open(PAGE)
        # The picture ends below the racks.
        racks = tab.page.locator("#map").bounding_box()
        assert racks is not None
        tab.page.set_viewport_size({"width": WIDE, "height": round(racks["y"] + racks["height"]) + MARGIN})
        picture = Image.open(io.BytesIO(tab.page.screenshot(caret="initial"))).convert("RGB")
    if tab.problems:
        print(*tab.problems, sep="\n", file=sys.stderr)
        return 1
    picture.quantize(COLOURS, Image.Quantize.MAXCOVERAGE, kmeans=2, dither=Image.Dither.NONE).save(
        PICTURE, optimize=True
    )
    print(PICTURE)
    return 0


if __name__ == "__main__":
    sys.exit(main())
