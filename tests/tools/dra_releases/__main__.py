"""`python -m dra_releases NAME CHECKOUT` runs a release on the real API server, and fills `tests/releases/NAME`."""

import argparse
import json
import os
import re
import subprocess
import sys
from contextlib import contextmanager
from http import HTTPStatus
from http.client import HTTPConnection
from pathlib import Path

import yaml

from dra_controlplane.free_ports import free_port
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_releases import names
from dra_releases.offers import FOLDER, crd_fields, flags_in, json_keys, metric_types, save

PATIENCE = 180
ROUTES = ("/healthz", "/readyz", "/metrics")
BUILT_IN = (
    "v1/nodes",
    "v1/pods",
    "batch/v1/jobs",
    *(f"resource.k8s.io/v1/{kind}" for kind in ("deviceclasses", "resourceslices", "resourceclaims")),
    "resource.k8s.io/v1/resourceclaimtemplates",
)
REQUESTS = "scheduling.run.ai/v1alpha2/bindrequests"
QUESTIONS = (
    "simulate DUMP",
    "simulate DUMP --explain never-fits",
    "check DUMP",
    "explain pod never-fits -n default",
    "explain pod running -n default",
    "devices",
    "claims",
    "nodeclaims",
    "queues",
    "gangs",
)
METRICS = """
import json
from dra_operator.metrics import REGISTRY
print(json.dumps({one._name: one._labelnames for one in REGISTRY._collector_to_names if hasattr(one, "_name")}))
"""
SETTINGS = """
import json
from dra_operator.settings import SETTINGS
print(json.dumps({one.variable: one.default for one in SETTINGS}))
"""


class Release:
    """The programs of a checkout, at one control plane."""

    def __init__(self, checkout, plane):
        self.checkout, self.plane, self.api = checkout, plane, plane.client()
        self.environment = {name: text for name, text in os.environ.items() if not name.startswith("DRA_")} | {
            "PYTHONPATH": os.pathsep.join(str(checkout / one) for one in ("scheduling", "binder", "operator")),
            "PYTHONDONTWRITEBYTECODE": "1",
            "KUBECONFIG": str(plane.kubeconfig),
        }
        self.settings = json.loads(self.python("-c", SETTINGS))
        self.resources = list(BUILT_IN)

    def python(self, *words):
        command = [sys.executable, "-P", *words]
        done = subprocess.run(command, cwd=self.checkout, env=self.environment, stdout=subprocess.PIPE, check=False)
        return done.stdout.decode()

    def dra(self, *words):
        return self.python("-m", "dra_simulator", *words)

    def install(self):
        for path in sorted((self.checkout / "crds").glob("*_*.yaml")):
            spec = self.api.create(yaml.safe_load(path.read_text()))["spec"]
            version = next(one["name"] for one in spec["versions"] if one["storage"])
            self.resources.append(f"{spec['group']}/{version}/{spec['names']['plural']}")
        self.api.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "dra-scheduler-system"}})

    def create(self, objects):
        for one in objects:
            if any(resource.startswith(f"{one['apiVersion']}/") for resource in self.resources):
                self.api.create(one)

    @contextmanager
    def operator(self, *roles, record=None):
        """Run these roles, and yield a function that returns status and text of a route."""
        port = free_port()
        has_groups = any(one.endswith("/podgroups") for one in self.resources)
        settings = {
            "DRA_ROLES": ",".join((*roles, *["podgroups"] * has_groups)),
            "DRA_HTTP_ADDRESS": f"127.0.0.1:{port}",
            "DRA_LEADER_ELECT": "false",
            "DRA_LOG_LEVEL": "warning",
            "DRA_IDENTITY": "release",
        } | ({"DRA_RECORD": str(record)} if record and "DRA_RECORD" in self.settings else {})

        def get(route):
            connection = HTTPConnection("127.0.0.1", port)
            try:
                connection.request("GET", route)
                answer = connection.getresponse()
                return answer.status, answer.read().decode()
            except OSError:
                return None, ""
            finally:
                connection.close()

        command = [sys.executable, "-P", "-m", "dra_operator"]
        with subprocess.Popen(command, cwd=self.checkout, env=self.environment | settings) as process:
            try:
                wait_until(lambda: get("/readyz")[0] == HTTPStatus.OK, "the operator", seconds=PATIENCE)
                yield get
            finally:
                process.terminate()

    def is_settled(self):
        """Whether three pods wait for the binder, one for its NodeClaim, and one has been told why it waits."""
        waiting = [one for one in self.api.items(REQUESTS) if one["spec"]["podName"] != "running"]
        told = self.api.get("v1/pods", "never-fits", namespace="default")["status"].get("conditions")
        return len(waiting) == 3 and len(self.api.items("karpenter.sh/v1/nodeclaims")) == 2 and told

    def play(self, recordings):
        """Leave a cluster with work in flight. Return the routes that answer, and the types of the metrics."""
        first, second = yaml.safe_load_all(Path(__file__).with_name("scenario.yaml").read_text())
        with self.operator("scheduler", "binder", "nodeclaims", "kwok"):
            self.create(first)
            wait_until(
                lambda: self.api.get("v1/pods", "running", namespace="default")["status"]["phase"] == "Running",
                "the first pod to run",
                seconds=PATIENCE,
            )
        with self.operator("scheduler", record=recordings) as get:
            # One by one, so that the last pods cannot take the room of the first.
            for count, one in zip((1, 3, 3, 3), second, strict=True):
                self.create([one])
                wait_until(
                    lambda count=count: (
                        sum(x["spec"]["podName"] != "running" for x in self.api.items(REQUESTS)) == count
                    ),
                    "BindRequests",
                    seconds=PATIENCE,
                )
            wait_until(self.is_settled, "decisions about all pods", seconds=PATIENCE)
            return [route for route in ROUTES if get(route)[0] == HTTPStatus.OK], metric_types(get("/metrics")[1])

    def stored(self):
        """The objects as the server has them, without the list of who wrote what."""
        for resource in self.resources:
            listed = self.api.list(resource)
            for one in listed["items"]:
                one["metadata"].pop("managedFields", None)
                yield {"apiVersion": listed["apiVersion"], "kind": listed["kind"].removesuffix("List"), **one}

    def flags(self):
        commands = re.findall(r"^ {2,4}([a-z]+)(?:  |$)", self.dra("--help"), re.MULTILINE)
        found = {f"dra {one}".strip(): flags_in(self.dra(*one.split(), "--help")) for one in ("", *commands)}
        return found | {"dra-operator": flags_in(self.python("-m", "dra_operator", "--help"))}

    def answers(self, dump):
        for question in QUESTIONS:
            if text := self.dra(*question.replace("DUMP", str(dump)).split(), "-o", "json"):
                yield question, sorted(json_keys(json.loads(text)))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("name")
    parser.add_argument("checkout", type=Path)
    arguments = parser.parse_args()
    folder, checkout = FOLDER / arguments.name, arguments.checkout.resolve()
    folder.mkdir(exist_ok=True)
    with ControlPlane() as plane:
        release, recordings, dump = Release(checkout, plane), plane.folder / "recordings", plane.folder / "dump.yaml"
        recordings.mkdir()
        release.install()
        routes, types = release.play(recordings)
        dump.write_text(release.dra("dump"))
        save(folder / "dump.yaml.gz", dump.read_bytes())
        save(folder / "objects.json.gz", list(release.stored()))
        for path in sorted(recordings.iterdir())[:1]:
            save(folder / "recording.jsonl.gz", path.read_bytes())
        labels = json.loads(release.python("-c", METRICS))
        offers = {
            "names": json.loads(release.python(names.__file__)),
            "flags": release.flags(),
            "settings": release.settings,
            "routes": routes,
            "metrics": {name: [kind, *labels.get(name.removesuffix("_total"), ())] for name, kind in types.items()},
            "keys": dict(release.answers(dump)),
            "crds": crd_fields(checkout),
        }
    save(folder / "offers.json.gz", offers)


if __name__ == "__main__":
    main()
