"""Events about a pool that hands out nothing, a class that can match nothing, and a maintenance that is ignored.

Nobody who publishes slices or classes looks at the pods that fail because of them.
"""

from collections import OrderedDict
from collections.abc import Callable, Iterator

from dra_operator.api.events import Recorder, warning
from dra_scheduling.devices import INVALID, PoolProblem
from dra_scheduling.model.ids import PoolKey
from dra_scheduling.model.pods import Node
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.state.maintenance_window import window_problems
from dra_scheduling.wire import KubernetesObject
from kube_cel import CompileError, compile_selector

INVALID_SELECTOR = "InvalidSelector"
INVALID_MAINTENANCE = "InvalidMaintenance"
MAX_REMEMBERED = 10_000


class DeviceProblems:
    """The reporter of broken pools, classes and windows. Each problem is reported once, as an Event of the object.

    `problem_of` returns why a pool hands out nothing. An incomplete one is left alone: its driver is at work on it.
    """

    def __init__(self, recorder: Recorder, problem_of: Callable[[PoolKey], PoolProblem | None]) -> None:
        self._recorder = recorder
        self._problem_of = problem_of
        self._reported: OrderedDict[str, str] = OrderedDict()

    def changed(self, value: KubernetesObject) -> None:
        """Check an object that is new or different."""
        if isinstance(value, ResourceSlice):
            key = PoolKey(value.spec.driver, value.spec.pool.name)
            problem = self._problem_of(key)
            if problem is not None and problem.reason == INVALID:
                self._report(value, INVALID, f"pool {key} has no usable devices: {problem.text}")
        elif isinstance(value, DeviceClass) and (problems := tuple(_selector_problems(value))):
            self._report(value, INVALID_SELECTOR, "; ".join(problems))
        elif isinstance(value, Node):
            if message := "; ".join(f"{key}: {text}" for key, text in window_problems(value)):
                self._report(value, INVALID_MAINTENANCE, message)
            else:
                self.removed(value)

    def removed(self, value: KubernetesObject) -> None:
        """Forget an object that is gone."""
        self._reported.pop(value.metadata.uid, None)

    def _report(self, value: KubernetesObject, reason: str, message: str) -> None:
        uid = value.metadata.uid
        if self._reported.get(uid) == message:
            return
        self._reported[uid] = message
        if len(self._reported) > MAX_REMEMBERED:
            self._reported.popitem(last=False)
        self._recorder.report(warning(value, reason, message))


def _selector_problems(value: DeviceClass) -> Iterator[str]:
    for number, selector in enumerate(value.spec.selectors):
        if selector.cel is None:
            continue
        try:
            compile_selector(selector.cel.expression)
        except CompileError as error:
            place = f"line {error.line}, column {error.column}"
            yield f"spec.selectors[{number}].cel.expression does not compile: {error.problem} ({place})"
