"""The manual and the other Markdown files, as the tests read them."""

import re

from dra_checkout import ROOT, project_files

MANUAL = tuple(path.relative_to(ROOT).as_posix() for path in project_files(ROOT / "docs", "*.md"))
PAGES = (
    "README.md",
    "CONTRIBUTING.md",
    "SECURITY.md",
    *(f"tests/{folder}/differences.md" for folder in ("oracle", "scheduling", "upstream")),
    "tests/releases/README.md",
    "scheduling/dra_scheduling/README.md",
    "tests/README.md",
    "tests/e2e/README.md",
    "tests/histories/README.md",
    "tests/soak/README.md",
    "tests/tools/dra_bench/README.md",
    "tests/workloads/README.md",
    *MANUAL,
)
_FENCE = re.compile(r"^ *```(\w*)\n(.*?)^ *```$", re.DOTALL | re.MULTILINE)


def text_of(page: str) -> str:
    """Return the file at this path of the checkout."""
    return (ROOT / page).read_text()


def prose(page: str) -> str:
    """Return the page without its fenced blocks."""
    return _FENCE.sub("", text_of(page))


def blocks(page: str, *languages: str) -> list[str]:
    """Return the page's fenced blocks of these languages."""
    return [body for language, body in _FENCE.findall(text_of(page)) if language in languages]


def saved_files(page: str) -> dict[str, str]:
    """Return the blocks that the page introduces with "as `NAME.yaml`:", by that name."""
    return dict(re.findall(r"as `([\w-]+\.yaml)`:\n\n```yaml\n(.*?)```", text_of(page), re.DOTALL))


def anchors(page: str) -> set[str]:
    """Return what may follow `#` in a link to the page: its headings."""
    headings = re.findall(r"^#+ (.+)$", prose(page), re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


def code_spans(page: str) -> set[str]:
    """Return what the prose has in backticks."""
    return set(re.findall(r"`([^`]+)`", prose(page)))
