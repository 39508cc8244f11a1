"""MkDocs builds the manual as `make docs` does."""

import re
import subprocess
import sys
from pathlib import Path

from dra_docs import MANUAL, ROOT


def test_the_site_builds_strictly_and_shows_no_raw_markdown(tmp_path: Path) -> None:
    command = (sys.executable, "-m", "mkdocs", "build", "--strict", "--site-dir", str(tmp_path))

    built = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)

    assert built.returncode == 0, built.stderr
    html = {page: (tmp_path / page.removeprefix("docs/")).with_suffix(".html").read_text() for page in MANUAL}
    # MkDocs needs a blank line before a list or table, and renders no fence inside a list.
    raw = re.compile(r"^ *(?:- |\d\. |\|).*|.*```.*", re.MULTILINE)
    paragraphs = {page: re.findall(r"<(?:p|li)>(.*?)</(?:p|li)>", text, re.DOTALL) for page, text in html.items()}
    assert [(page, line) for page, texts in paragraphs.items() for text in texts for line in raw.findall(text)] == []
