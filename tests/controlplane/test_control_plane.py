import os
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from dra_cluster.world import World, devices
from dra_controlplane.client import ApiClient, ApiError, Json, path_of
from dra_controlplane.errors import ControlPlaneError
from dra_controlplane.folders import PREFIX, OwnedFolder
from dra_controlplane.server import ControlPlane, Ending
from dra_controlplane.waiting import wait_until

CLAIM_SPEC: Json = {"devices": {"requests": [{"name": "gpu", "exactly": {"deviceClassName": "gpu.example.com"}}]}}
# Who ends a program does not depend on what it does.
OWNER = """
import sys, time
from dra_controlplane.server import ControlPlane, Ending

plane = ControlPlane(ending=Ending[sys.argv[1]])
print(plane.run("sleep", ["/bin/sleep", "600"]).pid, plane.folder, plane.stop_command, sep="\\n", flush=True)
time.sleep(600)
"""


def template(name: str, namespace: str) -> Json:
    return {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceClaimTemplate",
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"spec": CLAIM_SPEC},
    }


def pod(name: str, namespace: str, **spec: object) -> Json:
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"containers": [{"name": "main", "image": "none"}], **spec},
    }


def test_claims_are_made_from_templates_and_die_with_their_pod(api: ApiClient, namespace: str) -> None:
    api.create(template("one-gpu", namespace))
    claims = [{"name": "gpu", "resourceClaimTemplateName": "one-gpu"}]
    api.create(pod("worker", namespace, schedulerName="nobody", resourceClaims=claims))

    claim = wait_until(
        lambda: next(iter(api.items("resource.k8s.io/v1/resourceclaims", namespace=namespace)), None), "the claim"
    )
    assert claim["metadata"]["ownerReferences"][0]["name"] == "worker"

    api.delete("v1/pods", "worker", namespace=namespace, options={"gracePeriodSeconds": 0})
    wait_until(lambda: not api.items("resource.k8s.io/v1/resourceclaims", namespace=namespace), "garbage collection")


def test_a_namespace_gets_its_service_account(api: ApiClient, namespace: str) -> None:
    wait_until(lambda: api.find("v1/serviceaccounts", "default", namespace=namespace), "the account")


def test_a_service_account_has_no_rights_but_those_given(
    control_plane: ControlPlane, api: ApiClient, namespace: str
) -> None:
    wait_until(lambda: api.find("v1/serviceaccounts", "default", namespace=namespace), "the account")

    with pytest.raises(ApiError) as refused:
        control_plane.client_for_service_account(namespace, "default").list("v1/pods", namespace=namespace)

    assert (refused.value.code, refused.value.reason) == (403, "Forbidden")


def test_a_new_node_has_no_taint(api: ApiClient) -> None:
    node = api.create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "untainted"}})
    api.delete("v1/nodes", "untainted")

    assert "taints" not in node["spec"]


def test_a_watch_shows_what_happens_after_the_list(api: ApiClient, namespace: str) -> None:
    version = api.list("v1/configmaps", namespace=namespace)["metadata"]["resourceVersion"]
    api.create({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "seen"}}, namespace=namespace)

    events = api.watch(
        "v1/configmaps", namespace=namespace, parameters={"resourceVersion": version, "timeoutSeconds": "20"}
    )

    assert "seen" in (event["metadata"]["name"] for kind, event in events if kind == "ADDED")


def test_an_object_is_applied_patched_replaced_and_deleted(api: ApiClient, namespace: str) -> None:
    body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}, "data": {"a": "1"}}
    applied = api.apply(body, namespace=namespace)
    patched = api.patch(path_of("v1/configmaps", "settings", namespace=namespace), {"data": {"b": "2"}})
    assert patched["data"] == {"a": "1", "b": "2"}

    with pytest.raises(ApiError) as conflict:
        api.put({**applied, "data": {}})
    assert (conflict.value.code, conflict.value.reason) == (409, "Conflict")

    api.delete("v1/configmaps", "settings", namespace=namespace)
    assert api.find("v1/configmaps", "settings", namespace=namespace) is None


def test_a_strict_apply_names_the_unknown_field(api: ApiClient, namespace: str) -> None:
    with pytest.raises(ApiError, match="naem"):
        api.apply(
            {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "typo"}, "naem": 1}, namespace=namespace
        )


@pytest.mark.controlplane
def test_a_server_that_does_not_start_says_why_and_leaves_nothing() -> None:
    plane = ControlPlane(apiserver_flags=["--no-such-flag"])
    other = plane.run("sleep", ["/bin/sleep", "600"])

    with pytest.raises(ControlPlaneError, match="unknown flag: --no-such-flag"):
        plane.start()

    assert (other.is_running(), plane.folder.exists()) == (False, False)


def test_the_real_scheduler_serves_an_extended_resource_by_a_claim(control_plane: ControlPlane, ground: World) -> None:
    node = ground.gpu_node("n1", 1)
    ground.gpu_class(extended=ground.resource)
    ground.pod("worker", limits={ground.resource: 1}, schedulerName="default-scheduler")

    control_plane.start_scheduler()
    try:
        assert ground.bound("worker") == node
        assert devices(ground.special_claim("worker")) == ["gpu-0"]
    finally:
        control_plane.end("kube-scheduler")


@pytest.mark.controlplane
def test_nothing_outlives_an_owner_that_was_killed(tmp_path: Path) -> None:
    pid, _, _ = left_by_a_killed_owner(tmp_path, Ending.WITH_OWNER)

    wait_until(lambda: not is_alive(int(pid)), "the program to end")


@pytest.mark.controlplane
def test_a_control_plane_that_was_left_running_is_not_taken_for_an_abandoned_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    pid, folder, stop_command = left_by_a_killed_owner(tmp_path, Ending.BY_HAND)
    try:
        os.utime(folder, (0, 0))
        OwnedFolder().remove()

        assert (is_alive(int(pid)), Path(folder).exists()) == (True, True)
    finally:
        subprocess.run(["sh", "-c", stop_command], check=True)
    wait_until(lambda: not is_alive(int(pid)), "the program to end")
    assert list(tmp_path.iterdir()) == []


def test_the_folder_of_a_killed_owner_is_removed_by_a_later_start(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    abandoned = tmp_path / f"{PREFIX}old"
    abandoned.mkdir()
    os.utime(abandoned, (0, 0))
    living = OwnedFolder()
    os.utime(living.path, (0, 0))

    latest = OwnedFolder()

    assert set(tmp_path.iterdir()) == {living.path, latest.path}
    living.remove()
    latest.remove()


def left_by_a_killed_owner(folder: Path, ending: Ending) -> list[str]:
    """The id of its program, its folder, and the command that ends both."""
    environment = {**os.environ, "TMPDIR": str(folder), "PYTHONPATH": str(Path(__file__).parents[1] / "support")}
    command = [sys.executable, "-c", OWNER, ending.name]
    with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True) as owner:
        try:
            told = [owner.stdout.readline().strip() for _ in range(3)]
            wait_until(lambda: Path(f"/proc/{told[0]}/comm").read_text() == "sleep\n", "the program to start")
        finally:
            owner.kill()
    return told


def is_alive(pid: int) -> bool:
    """Whether the process runs; one that ended and was not waited for yet does not."""
    try:
        state = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0]
    except FileNotFoundError, ProcessLookupError:
        return False
    return state != "Z"
