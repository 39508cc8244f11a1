"""Valid input from which the fuzzer starts, and the words that it splices."""

import re
from collections.abc import Iterator
from pathlib import Path

import yaml

ROOT = Path(__file__).parents[3]
SHORTHANDS = {"$A": 'device.attributes["acc.example.org"]', "$C": 'device.capacity["acc.example.org"]'}
WORD = re.compile(rb"""(?s)"[^"\n]*"|'[^'\n]*'|[A-Za-z_]+|[0-9]+|.""")
EXTREMES = (
    *(str(2**bits + step) for bits in (31, 63, 64) for step in (-1, 0)),
    *("0", "-1", "1e308", "1e-320", "1e999", "nan", "inf", "9999", "9" * 400, "9" * 5_000),
    *("\u0663", "\u00b2", "\u0130", "\x00", "\U0001f600", "''", "[]", "{}", "null", "(" * 40, "[" * 40),
)
TABLES = (
    "name;submit;duration;gpus;cpu;memory;nodes;priority;time limit\na;14.03.2026 08:00;1:02:03;2;0,5;4Gi;1;-3;2h\n",
    'Name,Submit,Start,End,GPUs,Team\n"a, b",3/14/26 8:00 AM,2026-03-14T08:05:00,"Mar 15, 2026 10:00",8.0,x\n',
    "Jobs\n\nsubmit_ms\tduration (min)\tgpus\n1,000.5\t1d 2h\t1\n",
    (
        "JobID|JobName|Submit|Start|End|Elapsed|Timelimit|Account|State|AllocTRES\n"
        "7_1|a|2026-03-14T08:00:00|2026-03-14T08:05:00|Unknown|1-02:03:04|UNLIMITED|x|RUNNING|"
        "cpu=8,gres/gpu:a100=2,gres/gpu=2,mem=62.50G,node=1\n7_1.batch|b|1773475200|None|Unknown|10:30|||FAILED|\n"
    ),
)


def seeds(target: str) -> list[bytes]:
    """The inputs of a target."""
    texts = {
        "cel": _expressions,
        "calls": lambda: ("",),
        "quantity": lambda: ("1", "-1.5Gi", "100m", "+.5e-3", "12E", "7Ei", "1E99", "0.0000000001n"),
        "version": lambda: ("1.2.3", "v01.2", "1.0.0-rc.1+build.07", "18446744073709551615.0.0-0a.0"),
        "table": lambda: (
            *TABLES,
            "".join((ROOT / "docs/examples/replay-jobs.csv").read_text().splitlines(keepends=True)[:4]),
        ),
    }[target]()
    return [text.encode() for text in texts]


def words(target: str) -> list[bytes]:
    """The words of its seeds, and extreme values."""
    return sorted({word for seed in seeds(target) for word in WORD.findall(seed)} | {one.encode() for one in EXTREMES})


def _expressions() -> Iterator[str]:
    for group in yaml.safe_load((ROOT / "tests/kube_cel/language.yaml").read_text()).values():
        for text in group:
            whole = re.sub(r"\$[AC]", lambda found: SHORTHANDS[found[0]], text)
            yield from whole.split(" && ")
