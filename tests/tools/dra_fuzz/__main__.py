"""Fuzzes each parser for some seconds, and prints the shortest input of each kind of failure."""

import argparse
import random
import subprocess
import sys
import time
import traceback
from functools import partial
from pathlib import Path

import atheris

from dra_fuzz.seeds import ROOT, WORD, seeds, words

NAMES = ("cel", "calls", "quantity", "version", "table")
INSTRUMENTED = ("kube_cel", "dra_cli.simulation.job_tables", "dra_cli.manifests.file_text")
SLOW_SECONDS = 3.0


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m dra_fuzz", description=__doc__)
    parser.add_argument("--only", default=",".join(NAMES), help="parsers, with commas (default: %(default)s)")
    parser.add_argument("--seconds", type=int, default=60, help="for each parser")
    parser.add_argument("--folder", type=Path, default=ROOT / "build/fuzz", help="keeps the corpus and the findings")
    parser.add_argument("--here", action="store_true", help=argparse.SUPPRESS)
    given = parser.parse_args()
    if unknown := set(given.only.split(",")) - set(NAMES):
        parser.error(f"expected some of {', '.join(NAMES)}, got {', '.join(sorted(unknown))}")
    if given.here:
        fuzz(given.only, given.seconds, given.folder / given.only)
    # libFuzzer ends its process.
    return max(run_apart(name, given.seconds, given.folder) for name in given.only.split(","))


def run_apart(name: str, seconds: int, folder: Path) -> int:
    found = folder / name / "found"
    for earlier in found.glob("*"):
        earlier.unlink()
    command = (
        sys.executable,
        "-m",
        "dra_fuzz",
        "--here",
        f"--only={name}",
        f"--seconds={seconds}",
        f"--folder={folder}",
    )
    ended = subprocess.run(command, stderr=subprocess.PIPE, text=True, errors="replace", check=False)
    print(f"{name}: {ended.stderr[-2_000:].strip() if ended.returncode else ended.stderr.splitlines()[-1]}")
    findings = sorted(found.glob("*"))
    for path in findings:
        print(f"  {path}: {shown(name, path.read_bytes())[:300]!r}")
    return int(bool(findings or ended.returncode))


def shown(name: str, data: bytes) -> bytes | str:
    from dra_fuzz.typed_calls import Choices  # noqa: PLC0415

    return Choices(data).selector() if name == "calls" else data


def fuzz(name: str, seconds: int, folder: Path) -> None:
    # Only what is imported here is instrumented, so this module imports no parser before.
    with atheris.instrument_imports(include=INSTRUMENTED):
        from dra_fuzz.targets import TARGETS  # noqa: PLC0415
    corpus, found = folder / "corpus", folder / "found"
    for one in (corpus, found):
        one.mkdir(parents=True, exist_ok=True)
    for number, seed in enumerate(seeds(name)):
        (corpus / f"seed-{number}").write_bytes(seed)

    def keep(kind: str, data: bytes) -> None:
        if not (found / kind).exists() or len(data) < (found / kind).stat().st_size:
            (found / kind).write_bytes(data)

    def attempt(data: bytes) -> None:
        started = time.process_time()
        try:
            TARGETS[name](data)
        except Exception as error:  # noqa: BLE001  the run goes on, to find other kinds
            keep(kind_of(error), data)
        if time.process_time() - started > SLOW_SECONDS:
            keep("slow", data)

    flags = (
        f"-max_total_time={seconds}",
        "-max_len=10240",
        "-len_control=0",
        "-timeout=120",
        f"-artifact_prefix={found}/",
    )
    atheris.Setup([name, *flags, str(corpus)], attempt, custom_mutator=partial(mutated, name, words(name)))
    atheris.Fuzz()


def mutated(name: str, known: list[bytes], data: bytes, most: int, seed: int) -> bytes:
    """Changes bytes or whole words: with bytes alone, hardly any expression would get past the grammar."""
    dice, parts = random.Random(seed), WORD.findall(data)
    if name == "calls":
        place = dice.randrange(len(data) + 1) if dice.random() < 0.7 else 0
        return (data[:place] + dice.randbytes(dice.choice((2, 60))) + data[place + 2 :])[:120]
    if not parts or dice.random() < 0.3:
        return atheris.Mutate(data, most)
    place = dice.choice([index for index, part in enumerate(parts) if part[:1] not in b" (),."] or [0])
    alike = [word for word in known if _sort(word) == _sort(parts[place])]
    parts[place] = dice.choice(
        (dice.choice(known), parts[place] * dice.choice((0, 2, 300)), *dice.choices(alike or known, k=4))
    )
    return b"".join(parts)[:most]


def kind_of(error: BaseException) -> str:
    """The type and the place in our code of the first cause."""
    while (cause := error.__cause__ or error.__context__) is not None:
        error = cause
    frames = traceback.extract_tb(error.__traceback__)
    last = next(
        frame for frame in reversed(frames) if frame.filename.startswith(str(ROOT)) and ".venv" not in frame.filename
    )
    place = (
        Path(last.filename).stem if isinstance(error, RecursionError) else f"{Path(last.filename).stem}-{last.lineno}"
    )
    return f"{type(error).__name__}-{place}"


def _sort(word: bytes) -> tuple[bool, bool, bool]:
    return word[:1].isdigit(), word[:1].isalpha(), word[:1] in b"'\""


if __name__ == "__main__":
    sys.exit(main())
