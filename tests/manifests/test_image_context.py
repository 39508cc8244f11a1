import shutil
from pathlib import Path

import pytest

from dra_controlplane.installation import ROOT
from dra_node.image import context_digest


@pytest.mark.parametrize(
    ("changed", "images"),
    [("Dockerfile", 2), ("requirements.lock", 2), ("binder/a/b.py", 2), ("binder/__pycache__/b", 1), ("docs/a.md", 1)],
)
def test_the_image_is_built_again_when_its_content_changes(tmp_path: Path, changed: str, images: int) -> None:
    shutil.copy(ROOT / ".dockerignore", tmp_path)
    (tmp_path / changed).parent.mkdir(parents=True, exist_ok=True)
    digests = set()
    for text in ("before", "after"):
        (tmp_path / changed).write_text(text)
        digests.add(context_digest(tmp_path))

    assert len(digests) == images
