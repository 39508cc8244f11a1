"""The public names of a checkout with their signatures, and what a later one breaks of them.

Run as a script under the path of the release that is described, so it imports nothing of today's tests.
"""

import dataclasses
import enum
import importlib
import importlib.util
import inspect
import json
import pkgutil
import re
import sys
import warnings
from annotationlib import Format
from pathlib import Path

PACKAGES = (
    "kube_cel",
    "dra_access",
    "dra_scheduling",
    "dra_cli",
    "dra_simulator",
    "dra_kube",
    "dra_binder",
    "dra_operator",
)
IMPORTS = re.compile(r"^\s*from ((?:dra_|kube_cel)[\w.]*) import (\([^)]*\)|.*)", re.MULTILINE)
DOTTED = re.compile(r"`((?:dra_[a-z]+|kube_cel)(?:\.\w+)+)")
ALSO = (
    "dra_binder.settings:BinderSettings",
    "dra_scheduling.cycle:bind_request",
    "dra_scheduling.cycle:by_clock",
    "dra_scheduling.cycle:schedule",
    "dra_scheduling.cycle.allocate:by_clock",
    "dra_scheduling.cycle.allocate:schedule",
    "dra_scheduling.ledger:Ledger",
    "dra_scheduling.quantity:Quantity",
    "dra_scheduling.semver:Version",
    "kube_cel.quantity:Quantity",
    "kube_cel.semver:Version",
)
"""What pages name without its module."""
FOR_TESTS = (
    "dra_scheduling.testing",
    *(f"dra_binder.testing.{one}" for one in ("faults", "ports", "server")),
    *(f"dra_simulator.testing.{one}" for one in ("builders", "faults", "fake_ports", "fake_view", "server")),
)
"""Modules that a release shipped for the tests of other programs."""


def signature(value):
    """Parameters in one line, as `a b= * c= **`: `=` marks those with a default."""
    try:
        parameters = inspect.signature(value, annotation_format=Format.STRING).parameters.values()
    except TypeError, ValueError:
        return None
    words = []
    for one in parameters:
        if one.kind is one.KEYWORD_ONLY and not {"*", "*args"} & set(words):
            words.append("*")
        plain = one.name + ("" if one.default is one.empty else "=")
        words.append({one.VAR_POSITIONAL: "*args", one.VAR_KEYWORD: "**"}.get(one.kind, plain))
    return " ".join(words)


def members(kind):
    """Public methods with their signatures, and other attributes with None."""
    own = [base for base in kind.__mro__ if base.__module__.startswith(PACKAGES)]
    names = {name for base in own for name in (*vars(base), *inspect.get_annotations(base))}
    for base in own:
        if inspect.isfunction(start := vars(base).get("__init__")) and not dataclasses.is_dataclass(base):
            names.update(re.findall(r"self\.(\w+)(?=(?:, self\.\w+)*(?:: [^=\n]+)? = )", _source(start)))
    found = {name: getattr(kind, name, None) for name in sorted(names) if not name.startswith("_")}
    return {name: signature(one) if inspect.isroutine(one) else None for name, one in found.items()}


def _source(function):
    try:
        return inspect.getsource(inspect.unwrap(function))
    except OSError:
        return ""


def describe(value):
    """A function as its signature, a class as its members with the constructor under `()`, anything else as None."""
    if inspect.isclass(value) and value.__module__.startswith(PACKAGES):
        return {"()": None if issubclass(value, enum.Enum) else signature(value), **members(value)}
    return signature(value) if inspect.isroutine(inspect.unwrap(value)) else None


def resolve(module, name):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", DeprecationWarning)
        # As `from module import name`, which also loads a submodule.
        return getattr(__import__(module, fromlist=[name]), name)


def _exported():
    for package in PACKAGES:
        if (spec := importlib.util.find_spec(package)) and Path(spec.origin).is_relative_to(Path.cwd()):
            below = pkgutil.walk_packages(spec.submodule_search_locations, f"{package}.")
            for module in (package, *(one.name for one in below if one.ispkg)):
                yield from ((module, name) for name in getattr(importlib.import_module(module), "__all__", ()))


def _documented():
    for page in (Path("README.md"), *Path("docs").rglob("*.md")):
        text = page.read_text()
        for module, names in IMPORTS.findall(text):
            yield from ((module, name) for name in re.findall(r"\w+", names))
        for dotted in DOTTED.findall(text):
            yield from _named(dotted)


def _for_tests():
    for module in FOR_TESTS:
        if any(Path.cwd().glob(f"*/{module.replace('.', '/')}.py")):
            yield from _named(module)


def _named(dotted):
    """A name that a page gives in full, or all that a module defines where it gives the module."""
    try:
        module = importlib.import_module(dotted)
    except ImportError:
        yield tuple(dotted.rsplit(".", 1))
    else:
        defined = re.findall(
            r"^(?:class |def |async def )?([A-Za-z]\w*)(?:\(|:| =)", inspect.getsource(module), re.MULTILINE
        )
        yield from ((dotted, name) for name in defined)


def public_names():
    """What the checkout in the current folder exports, documents or ships for tests, and `ALSO`."""
    found = {}
    for module, name in sorted({*_exported(), *_documented(), *_for_tests(), *(tuple(one.split(":")) for one in ALSO)}):
        try:
            found[f"{module}:{name}"] = describe(resolve(module, name))
        except ImportError, AttributeError:
            continue
    return found


def call_breaks(old, new):
    """Why a call that fitted the signature `old` may not fit `new`."""
    if old is None or new is None:
        return
    before, now = old.split(), new.split()
    in_order = [[word.rstrip("=") for word in text.partition("*")[0].split()] for text in (old, new)]
    if in_order[1][: len(in_order[0])] != in_order[0]:
        yield f"took ({', '.join(in_order[0])}) by position, and takes ({', '.join(in_order[1])})"
    for word in before:
        if word != "*" and word not in now and f"{word}=" not in now:
            yield f"needs {word[:-1]}" if word[:-1] in now else f"does not take {word.rstrip('=')}"
    for word in now:
        if word.isidentifier() and word not in before and f"{word}=" not in before:
            yield f"needs {word}"


def as_today(old, function):
    """The signature `old` with the names that `function` takes its old arguments for."""
    renames = getattr(function, "old_arguments", None) or getattr(function.__init__, "old_arguments", {})
    return old and re.sub(r"\w+", lambda word: renames.get(word[0], word[0]), old)


def breaks(released):
    """What today's code breaks of the names of a release, a line each."""
    for key, old in released.items():
        try:
            value = resolve(*key.split(":"))
        except ImportError, AttributeError:
            yield f"{key} is gone"
            continue
        if not isinstance(old, dict):
            yield from (f"{key} {why}" for why in call_breaks(as_today(old, value), signature(value)))
            continue
        new = describe(value)
        for member, was in old.items():
            if isinstance(new, dict) and (member in new or hasattr(value, member)):
                called = as_today(was, getattr(value, member, value))
                yield from (f"{key}.{member} {why}" for why in call_breaks(called, new.get(member)))
            else:
                yield f"{key}.{member} is gone"


if __name__ == "__main__":
    json.dump(public_names(), sys.stdout)
