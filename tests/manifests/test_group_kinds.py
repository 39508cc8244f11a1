"""The schemas of PodGroup and Topology accept and refuse the same on a server and in `dra`."""

import re
from collections.abc import Callable
from pathlib import Path

import pytest
import yaml

from dra_cli.manifests.crd_schema import refused_by_schema
from dra_controlplane.client import ApiClient, ApiError, Json, path_of

VERSIONS = {"PodGroup": "scheduling.run.ai/v2alpha2", "Topology": "kai.scheduler/v1alpha1"}
CASES = [
    pytest.param(
        {"apiVersion": VERSIONS[kind], "kind": kind, "metadata": {"name": "x"}, "spec": case["spec"]},
        case.get("refused"),
        id=f"{kind}: {name}",
    )
    for kind, cases in yaml.safe_load(Path(__file__).with_name("group-kinds.yaml").read_text()).items()
    for name, case in cases.items()
]


def test_the_server_validates(try_to_create: Callable[[Json], Json], subtests: pytest.Subtests) -> None:
    for case in CASES:
        body, refused = case.values
        with subtests.test(case.id):
            if refused is None:
                assert try_to_create(body)["spec"] == body["spec"]
            else:
                with pytest.raises(ApiError, match=re.escape(refused)):
                    try_to_create(body)


def test_the_server_keeps_the_pods_that_kai_protects(api: ApiClient, create: Callable[[Json], Json]) -> None:
    meta = create({"apiVersion": VERSIONS["PodGroup"], "kind": "PodGroup", "metadata": {"name": "x"}})["metadata"]
    path = path_of(f"{VERSIONS['PodGroup']}/podgroups", "x", namespace=meta["namespace"])
    status = {"schedulingState": {"corePods": ["a", "b"]}}

    assert api.patch(f"{path}/status", {"status": status})["status"] == status


@pytest.mark.parametrize(("body", "refused"), CASES)
def test_the_command_line_validates(body: Json, refused: str | None) -> None:
    faults = refused_by_schema(body)

    assert refused in str(faults) if refused else not faults
