"""MkDocs builds the manual as `make docs` does."""

import re
import shutil
import subprocess
import sys
from pathlib import Path

from dra_checkout import project_files
from dra_docs import MANUAL, ROOT


def test_the_site_builds_strictly_and_shows_no_raw_markdown(tmp_path: Path) -> None:
    for path in (ROOT / "mkdocs.yml", *project_files(ROOT / "docs")):
        copy = tmp_path / path.relative_to(ROOT)
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(path, copy)
    site = tmp_path / "site"
    command = (sys.executable, "-m", "mkdocs", "build", "--strict", "--site-dir", str(site))

    built = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)

    assert built.returncode == 0, built.stderr
    html = {page: (site / page.removeprefix("docs/")).with_suffix(".html").read_text() for page in MANUAL}
    # MkDocs needs a blank line before a list or table, and renders no fence inside a list.
    raw = re.compile(r"^ *(?:- |\d\. |\|).*|.*```.*", re.MULTILINE)
    paragraphs = {page: re.findall(r"<(?:p|li)>(.*?)</(?:p|li)>", text, re.DOTALL) for page, text in html.items()}
    assert [(page, line) for page, texts in paragraphs.items() for text in texts for line in raw.findall(text)] == []
