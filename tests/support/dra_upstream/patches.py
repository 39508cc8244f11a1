"""Turns Kubernetes' integration tests into one program that tests a scheduler in another process.

The tests are copied from the Go module cache at build time. `PATCHES` is all that is changed in them.
"""

import re
from dataclasses import dataclass
from pathlib import Path

from dra_controlplane.go_build import BuildError

MODULE = "dra-scheduler.dev/upstream"
PACKAGES = (
    "util",
    "dra",
    "scheduler",
    "scheduler/filters",
    "scheduler/podgroup",
    "scheduler/podgroup/stepsframework",
    "scheduler/podgroup/topology_aware_scheduling",
    "scheduler/preemption",
    "scheduler/preemption/misc",
    "scheduler/preemption/nominatednodename",
    "scheduler/preemption/podgroup",
    "volumescheduling",
)
"""Folders below test/integration."""
LEFT_OUT = ("main_test.go", "deferred_resize_preemption_test.go")
"""Files of which no test is run."""


@dataclass(frozen=True)
class Patch:
    """A regular expression, its replacement, and how often it must match: a new Kubernetes version is noticed."""

    pattern: str
    replacement: str
    matches: int


PATCHES = (
    Patch(r'"k8s.io/kubernetes/test/integration/(util|scheduler/podgroup/stepsframework)"', rf'"{MODULE}/\1"', 27),
    Patch(r"framework\.StartTestServer\(tCtx, t,", "blackbox.StartAPIServer(t,", 1),
    # kube-scheduler is still constructed, because tests wait for its cache, but it never runs.
    Patch(r"go testCtx\.Scheduler\.Run\((\S+)\)", r"blackbox.StartScheduler(\1, testCtx.KubeConfig)", 13),
    Patch(r"(?s)(func InitTestDisablePreemption.*?testCtx\.KubeConfig)", r"\1, cfg.Profiles...", 1),
    Patch(
        r"go func\(\) \{\s+sched\.Run\(tCtx\)",
        "blackbox.StartScheduler(tCtx, tCtx.RESTConfig(), cfg.Profiles...)\ngo func() { <-tCtx.Done()",
        1,
    ),
    # Its queue says nothing about another scheduler.
    Patch(r"if len\(pendingPods\) != 0 \{", "if false {", 1),
    # What tests read from that queue or from a bind plugin is read from the API instead.
    Patch(
        r"podIn(?:UnschedulableEntities|IncompletePodGroupPods)\(testCtx\.Scheduler\.SchedulingQueue, podName\), nil",
        "blackbox.IsHeldBack(testCtx.Ctx, testCtx.ClientSet, ns, podName)",
        2,
    ),
    Patch(
        r'(?s)WithNS\(t, "(?:podgroup|cpg)-preemption",.*?testCtx\.NS\.Name',
        r"\g<0>; blackbox.RecordNominations(testCtx.InformerFactory, &bindPlugin.nnnInfo)",
        2,
    ),
    # One run is enough where tests repeat for gates that the operator does not read. They check the nomination only if
    # the API server does not clear it.
    Patch(
        r"((?:asyncPreemption|ForExpectation)Enabled := range|tasEnabledValues =) \[\]bool\{.*?\}",
        r"\1 []bool{true}",
        13,
    ),
    Patch(r"((?:asyncAPICallsEnabled|cpgEnabled|NameAfterBinding) := range) \[\]bool\{.*?\}", r"\1 []bool{false}", 12),
    # These would emulate Kubernetes 1.32, which has no resource.k8s.io/v1. They expect today's default policies.
    Patch(r"if !tt\.enableNodeInclusionPolicy \{", "if false {", 1),
    # It watches for three seconds that nothing changes, and fails if its own request meets the end of that time.
    Patch(r'(?=_, err := cs\.CoreV1\(\)\.Pods\(ns\)\.Get\(ctx, "pod2",)', "ctx = testCtx.Ctx; ", 1),
    # Messages about devices are our own. The status and the reason of the condition are still checked.
    Patch(r'gomega\.Equal\(((?:fmt\.Sprintf\()?"0/8 nodes .*)\),', r'gomega.HavePrefix(\1[:len("0/8 nodes")]),', 4),
    Patch(r'("Message": )gomega\.ContainSubstring\(reason\)', r"\1gomega.Not(gomega.BeEmpty())", 1),
)

MAIN = """package main

import (
"regexp"
"testing"
{imports}
)

func main() {{
testing.Main(regexp.MatchString, []testing.InternalTest{{
{{"TestDRA", func(t *testing.T) {{ dra.Run(t, "") }}}},
{tests}
}}, nil, nil)
}}
"""


def patched_sources(kubernetes: Path) -> dict[Path, str]:
    """The Go files by their path in the module. One program is linked much faster than one for each package.

    Raises:
        BuildError: a patch does not fit these sources of Kubernetes.
    """
    sources = {
        Path(package, path.name.replace("_test.go", "_tests.go")): path.read_text()
        for package in PACKAGES
        for path in sorted((kubernetes / "test/integration" / package).glob("*.go"))
        if path.name not in LEFT_OUT
    }
    for patch in PATCHES:
        sources = apply_patch(patch, sources)
    return {path: _with_import(text) for path, text in sources.items()} | {Path("main.go"): _main(sources)}


def apply_patch(patch: Patch, sources: dict[Path, str]) -> dict[Path, str]:
    """The sources with the patch. Raises `BuildError` if it matches more or less often than it says."""
    results = {path: re.subn(patch.pattern, patch.replacement, text) for path, text in sources.items()}
    matches = sum(count for _, count in results.values())
    if matches != patch.matches:
        raise BuildError(f"{patch.pattern} matches {matches} times in Kubernetes' tests, expected {patch.matches}")
    return {path: text for path, (text, _) in results.items()}


def _with_import(text: str) -> str:
    return text.replace("import (", f'import ("{MODULE}/blackbox"', 1) if "blackbox." in text else text


def _alias(package: Path) -> str:
    return "_".join(package.parts)


def _main(sources: dict[Path, str]) -> str:
    tests = {
        name: path.parent
        for path, text in sources.items()
        for name in re.findall(r"^func (Test\w+)\(t \*testing\.T\)", text, re.MULTILINE)
    }
    return MAIN.format(
        imports="\n".join(sorted({f'{_alias(package)} "{MODULE}/{package}"' for package in tests.values()})),
        tests="\n".join(f'{{"{name}", {_alias(package)}.{name}}},' for name, package in tests.items()),
    )
