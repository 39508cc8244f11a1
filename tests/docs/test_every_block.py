"""No block of the manual escapes the tests: a new one is of a form that they check, or it fails here.

`test_examples.py` compares the `console` blocks, `tests/manifests/test_chart.py` renders the chart's values, and
`test_commands_on_server.py` has the real server check the rest.
"""

import re

from dra_docs import blocks, code_spans, text_of
from dra_docs.examples import NOT_RUN, USER_PAGES, commands_of, is_chart_values, is_run, objects_of, shell_lines
from dra_operator.settings import SETTINGS, Settings

# YAML blocks that are neither objects, parts of them nor values of the chart, by their beginning.
OTHER_YAML = {
    "kind: BindRequest": "Output, which test_bind_and_gate.py compares.",
    "kind: NodeClaim": "Output, which test_bind_and_gate.py compares.",
    "resources:\n  deviceClassMappings:": "A part of Kueue's configuration, whose schema is not here.",
}
# Each of these blocks is run or compared by a test of its own.
PROGRAMS_AND_JSON = {
    ("docs/use/first-job.md", "python"): 1,
    ("docs/use/fractions.md", "python"): 1,
    ("docs/nodes/providers.md", "python"): 1,
    ("docs/reference/public-api.md", "python"): 1,
    ("docs/reference/cli.md", "json"): 2,
    ("docs/operate/troubleshooting.md", "json"): 1,  # But for this line of the log, which is only read.
}
YAML = [block for page in USER_PAGES for block in blocks(page, "yaml")]
LINES = [line for page in USER_PAGES for line in shell_lines(page)]


def test_every_block_names_a_language_that_is_checked() -> None:
    fences = [(page, one) for page in USER_PAGES for one in re.findall(r"(?m)^ *```(.*)", text_of(page))[::2]]
    others = [one for one in fences if one[1] not in {"yaml", "sh", "console", "text", "mermaid"}]

    assert {one: others.count(one) for one in others} == PROGRAMS_AND_JSON


def test_no_command_or_manifest_hides_in_a_block_of_text() -> None:
    texts = "".join(block for page in USER_PAGES for block in blocks(page, "text"))

    assert re.findall(r"(?m)^\W*(?:kubectl|helm|dra|apiVersion:) .*", texts) == []


def test_every_yaml_block_is_an_object_a_part_of_one_or_values_of_the_chart() -> None:
    others = [block for block in YAML if not (objects_of(block) or is_chart_values(block))]

    assert sorted(next(filter(block.startswith, OTHER_YAML), block) for block in others) == sorted(OTHER_YAML)


def test_every_line_calls_only_programs_that_are_run() -> None:
    programs = {one.words[0] for line in filter(is_run, LINES) for one in commands_of(line)}

    assert programs == {"kubectl", "helm", "dra", "dra-operator", "cut", "grep"}


def test_every_exception_is_still_needed() -> None:
    assert [words for words in NOT_RUN if not any(words in line for line in LINES)] == []


def test_every_setting_is_shown_with_a_value_that_the_operator_takes() -> None:
    variables = {one.variable for one in SETTINGS}
    texts = [one for page in USER_PAGES for one in (*code_spans(page), *blocks(page, "text"))]
    shown = [one for text in texts for one in re.findall(r"^(DRA_\w+)='?([^\s']+)'?$", text) if one[0] in variables]
    shown += [one for block in YAML for one in re.findall(r'(?m)^ +(DRA_\w+): "?([^\s"]+)', block)]

    assert len(shown) > 20
    assert all(Settings.from_environment(dict([one])) for one in shown)


def test_every_key_and_reason_that_an_example_names_is_in_the_reference() -> None:
    text = "\n".join((*YAML, *LINES))
    keys = set(re.findall(r"\b(?:dra-scheduler\.dev|kai\.scheduler)/(?!v1)[a-z-]*[a-z]", text))
    reasons = set(re.findall(r"reason=(\w+)", text))

    assert keys - code_spans("docs/reference/labels.md") - code_spans("docs/reference/job-rules.md") == set()
    assert reasons - code_spans("docs/reference/messages.md") == set()
