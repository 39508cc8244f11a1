"""A cluster by what tests do with it, whether its server is real or in memory."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from functools import partial

from dra_cluster.disturbances import Disturbances
from dra_cluster.mirror import Mirror
from dra_cluster.namespaces import own_namespace
from dra_cluster.operators import PRELOADED, Operators, RunningOperator
from dra_cluster.proxy import Proxy
from dra_cluster.witness import Witness
from dra_controlplane.client import ApiClient
from dra_controlplane.server import ControlPlane


@dataclass(frozen=True, kw_only=True)
class Cluster:
    api: ApiClient
    mirror: Mirror
    witness: Witness
    proxy: Disturbances
    operators: Operators
    gates: Mapping[str, bool]
    namespace: Callable[[], AbstractContextManager[str]]
    """Gives a test a namespace of its own."""

    def operator(self, name: str, command: Sequence[str] = PRELOADED, **settings: str) -> RunningOperator:
        """Starts one process with both roles, and waits until it is ready."""
        operator = self.operators.add(
            name, roles="scheduler,binder", account="dra-scheduler", command=command, **settings
        )
        operator.run()
        return operator


@contextmanager
def real_cluster(plane: ControlPlane, gates: Mapping[str, bool]) -> Iterator[Cluster]:
    """The cluster of a control plane that runs, and has CRDs and rights."""
    api = plane.client()
    with (
        Mirror(api) as mirror,
        Proxy(plane.url, plane.ca, plane.folder / "proxy") as proxy,
        Operators(plane, proxy) as operators,
    ):
        yield Cluster(
            api=api,
            mirror=mirror,
            witness=Witness(mirror),
            proxy=proxy,
            operators=operators,
            gates=gates,
            namespace=partial(own_namespace, api),
        )
