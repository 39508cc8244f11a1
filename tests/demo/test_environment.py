import os
import re
import subprocess
import sys
from importlib.metadata import packages_distributions

from dra_demo.environment import installed_requirements, layers

WITHOUT = "import sys; sys.modules.update(dict.fromkeys(sys.argv[1:])); import dra_demo.__main__, hatchling.build"


def test_the_demo_starts_on_its_own_part_of_the_lock_file() -> None:
    pins = "".join(layers(installed_requirements))
    names = set(re.findall(r"^(\S+)==.*\\\n +--hash=", pins, re.MULTILINE)) | {"dra-scheduler"}
    absent = [
        module
        for module, packages in packages_distributions().items()
        if names.isdisjoint(one.lower().replace("_", "-") for one in packages)
    ]

    assert {"pytest", "mypy", "matplotlib", "playwright"} <= set(absent)
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    subprocess.run((sys.executable, "-c", WITHOUT, *absent), env=environment, check=True)
