"""What the guides have a researcher apply and run is allowed to the role `edit` in one namespace, on a real server."""

import re
import shlex
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest
import yaml

from dra_cases.command import dra
from dra_controlplane.build import is_at_least
from dra_controlplane.client import ApiClient
from dra_controlplane.commands import CONTROLLERS, WITHOUT_KUBELETS
from dra_controlplane.installation import BASE, apply_crds, await_crds, documents
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_docs import MANUAL, blocks, prose, text_of
from dra_docs.examples import objects_of

pytestmark = [
    pytest.mark.long,
    pytest.mark.controlplane,
    pytest.mark.skipif(not is_at_least("1.37"), reason="the manual shows the APIs of Kubernetes 1.37"),
]

RBAC = "rbac.authorization.k8s.io"
GUIDES = [page for page in MANUAL if page.startswith("docs/use/")]
FOR_RESEARCHERS = [
    f"docs/{page}"
    for page in re.findall(r"use/\S+", re.search(r"- Run jobs:\n((?: {6}.*\n)+)", text_of("mkdocs.yml"))[1])
]
OF_THE_CLUSTER = {"Queue", "Topology", "PriorityClass", "Node", "DeviceTaintRule"}
"""These have no namespace, so they are an administrator's."""
ON_FILES = {"simulate", "check"}
CAVEAT = re.compile("administrator|if you may read the whole cluster")


@pytest.fixture(scope="module")
def kubeconfig() -> Iterator[Path]:
    plane = ControlPlane(
        feature_gates={"GenericWorkload": True},
        apiserver_flags=("--runtime-config=scheduling.k8s.io/v1beta1=true",),
        profile=replace(WITHOUT_KUBELETS, controllers=f"{CONTROLLERS},clusterrole-aggregation-controller"),
    )
    with plane:
        api = plane.client()
        apply_crds(api)
        await_crds(api)
        for one in documents(BASE / "access/viewing.yaml"):
            api.apply(one)
        binding = {"apiVersion": f"{RBAC}/v1", "kind": "RoleBinding", "metadata": {"name": "ada"}}
        binding |= {"roleRef": {"kind": "ClusterRole", "name": "edit"}, "subjects": [{"kind": "User", "name": "ada"}]}
        api.create(binding, namespace="default")
        path = plane.kubeconfig_for_user("ada")
        needed = ("create", "", "pods"), ("list", "dra-scheduler.dev", "queueviews")
        wait_until(lambda: all(may(path, *one) for one in needed), "the parts of the role edit")
        yield path


def may(kubeconfig: Path, verb: str, group: str, resource: str) -> bool:
    spec = {"resourceAttributes": {"verb": verb, "group": group, "resource": resource, "namespace": "default"}}
    review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview", "spec": spec}
    path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
    return ApiClient.from_kubeconfig(kubeconfig).request("POST", path, review)["status"]["allowed"]


def test_every_kind_of_an_example_may_be_applied_and_deleted(kubeconfig: Path) -> None:
    objects = [one for page in GUIDES for block in blocks(page, "yaml") for one in objects_of(block)]
    files = {name for page in FOR_RESEARCHERS for name in re.findall(r"examples/[\w-]+-job\.yaml", text_of(page))}
    objects += [
        one for name in files - {"examples/evicted-job.yaml"} for one in yaml.safe_load_all(text_of(f"docs/{name}"))
    ]
    kinds = {
        (one["apiVersion"].rpartition("/")[0], one["kind"]) for one in objects if one["kind"] not in OF_THE_CLUSTER
    }

    refused = [
        (verb, group, kind)
        for group, kind in sorted(kinds)
        for verb in ("get", "create", "patch", "delete")
        if not may(kubeconfig, verb, group, f"{kind.lower()}s")
    ]

    assert (refused, ("scheduling.run.ai", "PodGroup") in kinds) == ([], True)


def commands_in(page: str) -> Iterator[str]:
    """Yield the page's calls of `dra` as they are in a cluster, but for those that it says need more rights."""
    mentions = [(one, line) for line in prose(page).splitlines() for one in re.findall(r"`dra ([^`]+)`", line)]
    excused = {one.split()[0] for one, line in mentions if CAVEAT.search(line)}
    shown = re.findall(r"(?m)^(?:\$ )?dra ([^#\n]*)", "".join(blocks(page, "sh", "console")))
    for one in (*shown, *(one for one, _ in mentions)):
        if one.split()[0] not in excused | ON_FILES:
            yield re.sub(r" (-w\b|(-f|--now) \S+)", "", "explain job train" if one == "explain" else one).strip()


def test_no_command_of_the_pages_for_researchers_is_forbidden(kubeconfig: Path) -> None:
    commands = {one for page in FOR_RESEARCHERS for one in commands_in(page)}

    def is_refused(line: str) -> bool:
        ended = dra(*shlex.split(line), "--kubeconfig", str(kubeconfig))
        # No example's job exists here, and that is all that may go wrong.
        return bool(ended.code) and '" not found' not in ended.err

    assert [one for one in sorted(commands) if is_refused(one)] == []
    assert ({"jobs", "queues", "usage"} <= commands, is_refused("devices")) == (True, True)
