"""Where an operator that is started beside an installation has its Leases."""

import pytest

from dra_kube.errors import error_of
from dra_operator.api.installed_namespace import follows_installation, installed_namespace
from dra_operator.settings import Settings

BINDING = {
    "subjects": [
        {"kind": "User", "name": "dra-scheduler"},
        {"kind": "ServiceAccount", "name": "dra-scheduler", "namespace": "gpus"},
    ]
}


class Answering:
    """Has an object or an error's code for each plural."""

    def __init__(self, **answers):
        self._answers = answers

    async def request(self, method, path, *_, **__):
        answer = next(one for plural, one in self._answers.items() if f"/{plural}" in path)
        if isinstance(answer, int):
            raise error_of(method, answer, {}, {})
        return answer


@pytest.mark.parametrize(
    ("binding", "namespace", "expected"),
    [
        (BINDING, {"metadata": {}}, "gpus"),
        (BINDING, 403, "gpus"),
        (BINDING, 404, "own"),
        (BINDING, {"metadata": {"deletionTimestamp": "2026-03-01T00:00:00Z"}}, "own"),
        (404, None, "own"),
        (403, None, "own"),
    ],
)
async def test_the_binding_names_the_namespace_unless_that_is_gone(binding, namespace, expected):
    assert await installed_namespace(Answering(clusterrolebindings=binding, namespaces=namespace), "own") == expected


@pytest.mark.parametrize(
    ("variables", "is_allowed", "expected"),
    [
        ({}, True, True),
        ({}, False, False),
        ({"DRA_NAMESPACE": "chosen"}, True, False),
        ({"DRA_LEADER_ELECT": "false"}, True, False),
    ],
)
async def test_only_a_process_looks_that_may_and_was_given_no_namespace(variables, is_allowed, expected):
    api = Answering(selfsubjectaccessreviews={"status": {"allowed": is_allowed}})

    assert (
        await follows_installation(api, Settings.from_environment({"DRA_LEADER_ELECT": "true", **variables}))
        is expected
    )
