import os
import subprocess
import sys


def test_the_demo_prints_what_containers_see() -> None:
    environment = os.environ | {"NODE": "real", "KEEP": "", "PYTHONPATH": os.pathsep.join(sys.path)}

    ended = subprocess.run(
        [sys.executable, "-m", "dra_demo"], env=environment, capture_output=True, text=True, check=False
    )

    assert ended.returncode == 0, ended.stdout + ended.stderr
    assert "own-claim/main runs on dra-1 and sees gpu-0 of claim own-claim-gpu-" in ended.stdout
    assert "gpu-7 from the device plugin" in ended.stdout
    assert "✓ 8 containers saw exactly the devices" in ended.stdout
