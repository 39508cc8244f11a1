"""What the pages name exists, and what users meet is named in them."""

import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest

from dra_checkout import FOLDERS, project_files
from dra_docs import MANUAL, PAGES, ROOT, anchors, code_spans, prose, text_of
from dra_operator.settings import SETTINGS
from dra_reports.explain.remedies import POD_REMEDIES, REMEDIES

LIBRARY = ROOT / "scheduling/dra_scheduling"
PRODUCT = ("scheduling", "binder", "operator")
LINK = re.compile(r"\]\(([^)#\s]*)(#[^)\s]+)?\)")
REASON = re.compile(r'(?:reason=|_refusal\(|_waiting\()"([A-Z][A-Za-z]+)"')
CONSTANT = re.compile(r'^[A-Z_]+ = "([A-Z][A-Za-z]+)"$', re.MULTILINE)
# Reasons of compile errors, and those in the conditions of other objects than pods.
NOT_OF_PODS = {"cel", "instancetypes", "nodeclaims", "disruption"}
# Names of Kubernetes and of peers that our code has no cause to mention.
FOREIGN = {
    "AllowCompletion",
    "FailedResourceClaimCreation",
    "LowerOrNewerEqualPriority",
    "StrictFIFO",
    "TestAsyncPreemption",
    "TestInterPodAffinityPreemption",
    "TestPreferNominatedNode",
    "OutOfcpu",
    "ResourceExhausted",
    "WorkloadWithJob",
}
# A number such as 0.25 is an amount, unless the word before it makes it a version.
VERSION = re.compile(
    r"(?<![\w.])v?0\.\d+\.\d+\b"
    r"|\b(?:releases?|versions?|dra-scheduler|before|after|since|until|from|in|than) v?0\.\d\d+\b(?!\.\d)",
    re.IGNORECASE,
)
# Each way in which a page names another program's version that could be one of ours.
OTHERS_VERSION = re.compile(
    r"(?:Kueue|KAI|KAI writes them since|one PodGroup, since|tested with its version) 0\.[\d.]+|In 0\.\d+ it checks"
)
NAME_RELEASES = {"docs/operate/upgrading.md", "docs/reference/benchmarks.md"}
SUBRESOURCES = ("/status", "/finalizers")


@cache
def files() -> tuple[Path, ...]:
    return tuple(path for path in project_files() if path.parent != ROOT)


@cache
def path_endings() -> frozenset[str]:
    """Every way to write a file or folder by the end of its path, a module also without `.py`."""
    paths = {one for path in files() for one in (path, path.with_suffix(""), *path.parents) if ROOT in one.parents}
    parts = (path.relative_to(ROOT).parts for path in paths)
    return frozenset("/".join(one[start:]) for one in parts for start in range(len(one)))


@cache
def words() -> frozenset[str]:
    sources = (path for path in files() if path.suffix != ".md" and path.parent.name != "docs")
    texts = (path.read_text(errors="replace") for path in (*sources, ROOT / "Makefile", ROOT / "Dockerfile"))
    return frozenset(word for text in texts for word in set(re.findall(r"\w+", text)))


def leads_somewhere(link: str) -> bool:
    page, _, anchor = link.partition("#")
    return (ROOT / page).exists() and (not anchor or anchor in anchors(page))


def reasons() -> Iterator[str]:
    modules = project_files(LIBRARY, "*.py")
    paths = {path.relative_to(LIBRARY).as_posix(): path for path in modules}
    sources = {name: path.read_text() for name, path in paths.items() if name.split("/")[0] not in NOT_OF_PODS}
    for text in sources.values():
        yield from REASON.findall(text)
    for name in ("allocation/refusals.py", "allocation/claims/validation.py"):
        yield from CONSTANT.findall(sources[name])
    yield from (*REMEDIES, *POD_REMEDIES)


@pytest.mark.parametrize("name", [*PAGES, "CHANGELOG.md"])
def test_every_link_leads_somewhere(name: str) -> None:
    page = ROOT / name
    links = [(page.parent / to if to else page, anchor) for to, anchor in LINK.findall(prose(name)) if "://" not in to]

    assert [f"{to}{at}" for to, at in links if not to.exists() or (at and at[1:] not in anchors(str(to)))] == []


@pytest.mark.parametrize("page", PAGES)
def test_every_path_exists(page: str) -> None:
    whole = re.findall(rf"(?<![\w/.-])(?:{'|'.join(map(re.escape, FOLDERS))})/[\w./-]*\w", text_of(page))
    folders = {path.parent.name for path in files() if path.suffix == ".py"}
    endings = [
        span
        for span in code_spans(page)
        if re.fullmatch(r"[a-z_/]+\.py", span) or (re.fullmatch(r"\w+(/\w+)+", span) and span.split("/")[0] in folders)
    ]

    assert {name for name in (*whole, *endings) if not name.endswith(SUBRESOURCES)} - path_endings() == set()


@pytest.mark.parametrize("page", PAGES)
def test_every_setting_metric_and_class_name_occurs_in_the_code(page: str) -> None:
    variables = set(re.findall(r"\bDRA_[A-Z_]*[A-Z]\b", text_of(page))) - {one.variable for one in SETTINGS}
    spans = " ".join(code_spans(page))
    names = re.findall(r"\b(?:[A-Z]+[a-z]+[A-Z][A-Za-z]+|dra_(?!scheduler_)[a-z_]*[a-z])\b", spans)
    members = re.findall(r"\b[A-Z][A-Za-z]+\.([a-z_]+)\b", spans)
    metrics = set(re.findall(r"\bdra_scheduler_[a-z_]*[a-z]\b", text_of(page)))
    listed = set(re.findall(r"dra_scheduler_\w+", text_of("docs/reference/metrics.md")))

    assert {*variables, *names, *members} - words() - path_endings() - FOREIGN == set()
    assert {name for name in metrics if re.sub("_(bucket|count|sum)$", "", name) not in listed} - listed == set()


def test_every_make_target_exists() -> None:
    known = set(re.findall(r"^([a-z0-9-]+):", text_of("Makefile"), re.MULTILINE))
    lines = (
        line for page in PAGES for line in re.findall(r"(?:^|`)make((?: [a-z0-9-]+)+)", text_of(page), re.MULTILINE)
    )

    assert {target for line in lines for target in line.split()} - known == set()


def test_no_image_or_wheel_has_a_version_that_a_release_would_outdate() -> None:
    named = {one for page in PAGES for one in re.findall(r"dra(?:-scheduler:|_scheduler-)(\d[\d.]*\d)", text_of(page))}

    assert named == set()


def test_the_manual_leaves_old_releases_to_the_changelog() -> None:
    pages = {*MANUAL, "README.md", "CONTRIBUTING.md", "SECURITY.md"} - NAME_RELEASES
    named = {(page, one) for page in pages for one in VERSION.findall(OTHERS_VERSION.sub("", prose(page)))}

    assert named == set()


def test_every_page_that_the_code_names_exists() -> None:
    sources = (path for path in files() if path.suffix in {".py", ".yaml", ".yml", ".txt"})
    named = {
        name for path in sources for name in re.findall(r"\bdocs/\w+/[\w-]+\.md", path.read_text(errors="replace"))
    }

    assert named - set(MANUAL) == set()


def test_every_section_that_the_product_names_exists() -> None:
    sources = (path for path in files() if path.relative_to(ROOT).parts[0] in {*PRODUCT, "crds", "manifests"})
    texts = (path.read_text() for path in sources if path.suffix in {".py", ".yaml", ".txt", ".html"})
    named = {link for text in texts for link in re.findall(r"\bdocs/\w+/[\w-]+\.md#[\w-]+", text)}

    assert [link for link in named if not leads_somewhere(link)] == []


def test_every_reason_why_a_pod_waits_has_a_remedy() -> None:
    assert set(reasons()) - code_spans("docs/reference/messages.md") == set()


def test_every_label_and_annotation_of_our_own_is_listed() -> None:
    sources = (path for path in files() if path.suffix == ".py" and path.relative_to(ROOT).parts[0] in PRODUCT)
    keys = {key for path in sources for key in re.findall(r'"(dra-scheduler\.dev/[A-Za-z-]+)"', path.read_text())}

    assert keys - code_spans("docs/reference/labels.md") == set()


def test_the_first_page_links_to_every_other() -> None:
    assert set(MANUAL) - {f"docs/{to}" for to, _ in LINK.findall(prose("docs/index.md"))} == {"docs/index.md"}
