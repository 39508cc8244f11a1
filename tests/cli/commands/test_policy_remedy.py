"""`dra doctor` says how to get a missing admission policy in the way that the scheduler was installed."""

import pytest

from dra_cli.sources.installation import Installation, OperatorDeployment
from dra_operator.settings import DEFAULT_NAMESPACE, Role, Settings

USUAL = Settings(namespace=DEFAULT_NAMESPACE)


def deployed(*, is_of_helm, opt_in=""):
    settings = Settings(
        roles=frozenset({Role.SCHEDULER}), namespace="own", scheduler_name=frozenset({"gpu"}), opt_in=opt_in
    )
    parts = {"namespace": "own", "name": "a", "account": "a", "image": "a", "wanted": 1, "ready": 1}
    return (OperatorDeployment(**parts, settings=settings, is_of_helm=is_of_helm),)


@pytest.mark.parametrize(
    ("deployments", "said"),
    [
        ((), "`dra install --no-operator | kubectl apply -f -`"),
        (deployed(is_of_helm=False), "`dra install --no-operator --namespace own --set DRA_SCHEDULER_NAME=gpu |"),
        (deployed(is_of_helm=False, opt_in='{"allDevices":true}'), "with the same flags"),
        (deployed(is_of_helm=True), "(Helm: optIn.enabled=true)"),
    ],
)
def test_only_a_helm_release_is_told_to_use_helm(deployments, said):
    assert said in Installation(deployments=deployments, local=USUAL, is_expected=True).policy_remedy("optIn.enabled")
