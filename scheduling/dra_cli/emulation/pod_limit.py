"""The limit on the pods that are created for all workloads together."""

from collections.abc import Iterator

from dra_cli.manifests.input_limits import MOST_PODS
from dra_cli.terminal.problems import InputProblem


class PodBudget:
    """Adds up what workloads ask for, before their pods are made."""

    def __init__(self, most: int | None = None) -> None:
        self._most = MOST_PODS if most is None else most
        self._total = 0
        self._largest = (0, "", "")

    def ask(self, count: int, file: str, subject: str) -> None:
        """Count pods of a workload."""
        self._total += count
        if count > self._largest[0]:
            self._largest = (count, file, subject)

    @property
    def is_exceeded(self) -> bool:
        """Whether no further pod is to be made."""
        return self._total > self._most

    def problems(self) -> Iterator[InputProblem]:
        """Yield the refusal, if there is one. It names the largest workload."""
        if self.is_exceeded:
            count, file, subject = self._largest
            got = f"got {_shown(self._total)}" + (f", {_shown(count)} of them here" if count < self._total else "")
            yield InputProblem(file, subject, "$.spec", f"expected at most {self._most} pods of all workloads, {got}")


def _shown(count: int) -> str:
    # Counts multiply, and Python refuses to write out a number of thousands of digits.
    return str(count) if count < 10**18 else "countless"
