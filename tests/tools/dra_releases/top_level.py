"""All modules of a checkout with the names that they define, internal ones too, and which of them are lost.

Run as a script, since importing every module registers Kopf's handlers. Without an argument it describes the checkout
on PYTHONPATH. With `lost` it takes such descriptions by release on stdin.
"""

import ast
import importlib
import inspect
import json
import os
import sys
import warnings
from pathlib import Path


def defined(nodes, *, with_imports):
    """The names that these statements bind. What a package imports it offers; what a module imports it only uses."""
    for node in nodes:
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
            yield node.name
        elif isinstance(node, ast.Assign | ast.AnnAssign):
            targets = node.targets if isinstance(node, ast.Assign) else [node.target]
            names = (one for target in targets for one in ast.walk(target) if isinstance(one, ast.Name))
            yield from (one.id for one in names if isinstance(one.ctx, ast.Store))
        elif isinstance(node, ast.ImportFrom) and with_imports:
            yield from (one.asname or one.name for one in node.names if node.module.startswith(("dra_", "kube_cel")))
        elif isinstance(node, ast.If | ast.Try | ast.ExceptHandler):
            yield from defined(ast.iter_child_nodes(node), with_imports=with_imports)


def has(module, name):
    """Whether the name resolves. A submodule that has taken its place does not count."""
    try:
        return not inspect.ismodule(getattr(module, name))
    except AttributeError, ImportError:
        return False


def modules_in(folders):
    """Each module below the folders, with its top-level names that have no leading underscore."""
    found = {}
    for folder in folders:
        for path in sorted(folder.rglob("*.py")):
            dotted = ".".join(path.relative_to(folder).with_suffix("").parts).removesuffix(".__init__")
            module = importlib.import_module(dotted)
            names = {*defined(ast.parse(path.read_text()).body, with_imports=path.stem == "__init__")}
            # The `__all__` that `keep_old_names` computes has the module's imports too.
            names.update(vars(module).get("__all__", ()))
            found[dotted] = sorted(one for one in names if not one.startswith("_") and has(module, one))
    return found


def lost(modules):
    """Yield each module that cannot be imported, and each name that does not resolve as `module:name`."""
    for dotted, names in modules.items():
        try:
            module = importlib.import_module(dotted)
        except ImportError:
            module = None
            yield dotted
        yield from (f"{dotted}:{name}" for name in names if module is None or not has(module, name))


if __name__ == "__main__":
    warnings.simplefilter("ignore", DeprecationWarning)
    if sys.argv[1:] == ["lost"]:
        json.dump({release: list(lost(modules)) for release, modules in json.load(sys.stdin).items()}, sys.stdout)
    else:
        json.dump(modules_in(map(Path, os.environ["PYTHONPATH"].split(os.pathsep))), sys.stdout)
