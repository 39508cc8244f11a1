"""What `dra doctor` makes of a descheduler and its policy."""

from types import SimpleNamespace

import pytest
import yaml

from dra_cli.commands.doctor.descheduler_checks import check_descheduler
from dra_cli.sources.examined_cluster import ExaminedCluster

EXCLUDED = {"exclude": ["team"]}


def policy(enabled=("RemoveDuplicates", "LowNodeUtilization"), **arguments):
    configs = [{"name": name, "args": arguments.get(name)} for name in ("DefaultEvictor", *enabled)]
    return yaml.safe_dump({"profiles": [{"pluginConfig": configs, "plugins": {"balance": {"enabled": [*enabled]}}}]})


async def findings(text, plural="cronjobs", container=None, **spec):
    containers = [{"image": "example.com/descheduler:v0.36.0", **(container or {})}]
    pods = {"template": {"spec": {"containers": containers, "volumes": [{"configMap": {"name": "policy"}}]}}}
    spec |= {"jobTemplate": {"spec": pods}} if plural == "cronjobs" else pods

    def request(method, path, body, **parameters):
        if path == "/api/v1/namespaces/system/configmaps/policy":
            return (200, {"data": {"policy.yaml": text}}) if text else (403, {})
        return 200, {"items": [{"metadata": {"namespace": "system", "name": "d"}, "spec": spec}] * (plural in path)}

    return await check_descheduler(ExaminedCluster(SimpleNamespace(request=request)), None)


@pytest.mark.parametrize("plural", ["cronjobs", "deployments"])
@pytest.mark.parametrize(
    ("text", "status", "end"),
    [
        (policy(), "warning", "by LowNodeUtilization and RemoveDuplicates"),
        (policy(RemoveDuplicates={"namespaces": EXCLUDED}), "warning", "by LowNodeUtilization"),
        (policy(["LowNodeUtilization"], LowNodeUtilization={"evictableNamespaces": EXCLUDED}), "note", "some pods"),
        (policy(DefaultEvictor={"labelSelector": {"matchLabels": {"app": "web"}}}), "note", "some pods"),
        (policy(["RemoveFailedPods"]), "ok", "does not undo packing"),
        ("profiles: [", "warning", "could not be read"),
        ("strategies: {}", "warning", "could not be read"),
        (None, "warning", "could not be read"),
    ],
    ids=["defaults", "half excluded", "excluded", "selector", "other plugins", "broken", "old format", "forbidden"],
)
async def test_a_policy_that_spreads_all_pods_is_a_warning(plural, text, status, end):
    (found,) = await findings(text, plural)

    assert (found.status, found.message.endswith(end), "system/d" in found.message) == (status, True, True)


@pytest.mark.parametrize(
    ("how", "count"),
    [
        ({"suspend": True}, 0),
        ({"plural": "deployments", "replicas": 0}, 0),
        ({"container": {"args": ["--dry-run"]}}, 0),
        ({"container": {"image": "descheduler/exporter"}}, 0),
        ({"container": {"image": "mirrored", "command": ["/bin/descheduler"]}}, 1),
    ],
)
async def test_only_a_descheduler_that_evicts_is_reported(how, count):
    assert len(await findings(policy(), **how)) == count
