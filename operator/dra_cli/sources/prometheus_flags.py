"""The flags that say how to ask Prometheus. Their defaults are the operator's variables."""

import argparse
import os
from typing import TYPE_CHECKING

from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.basics.times import seconds_named

if TYPE_CHECKING:
    from dra_access.gpu_use.prometheus import PrometheusServer

_DAY = 86_400
_LONGEST = 400 * _DAY


def span_named(text: str) -> float:
    """Return the seconds of a flag's value, which may also be whole days."""
    seconds = int(text[:-1]) * _DAY if text[:-1].isdecimal() and text[-1] == "d" else seconds_named(text)
    if seconds is None or not 0 <= seconds <= _LONGEST:
        raise argparse.ArgumentTypeError(f"expected a duration of up to 400d, such as 30m, 12h or 7d, got {text!r}")
    return seconds


def add_prometheus(command: argparse.ArgumentParser) -> None:
    """Add the flags that `prometheus_of` reads. It checks them too, since argparse would quote a secret."""
    group = command.add_argument_group("where the use of GPUs is read")
    for flag, value, variable, meaning in (
        ("--prometheus", "URL", "URL", "the Prometheus, Thanos or Mimir that has dcgm-exporter's metrics"),
        ("--token-file", "FILE", "TOKEN_FILE", "a file with a bearer token for it"),
        ("--ca-file", "FILE", "CA_FILE", "its certificate authority, in place of the system's"),
        ("--query", "PROMQL", "QUERY", "a query of your own for each GPU's peak use in $window, in percent"),
    ):
        group.add_argument(flag, metavar=value, help=f"{meaning} (default: $DRA_PROMETHEUS_{variable})")
    meaning = "a header to send, such as 'X-Scope-OrgID: a' (may be repeated; default: $DRA_PROMETHEUS_HEADERS)"
    group.add_argument("--header", metavar="'NAME: VALUE'", action="append", help=meaning)
    meaning = "how long each request may take (default: 30s)"
    group.add_argument("--query-timeout", metavar="DURATION", type=span_named, default=30, help=meaning)


def prometheus_of(arguments: argparse.Namespace) -> PrometheusServer | None:
    """Return the server that the flags or the variables name. Raises `UnusableInputError`."""
    from dra_access.gpu_use import prometheus  # noqa: PLC0415  keeps --help fast

    def variable(name: str) -> str:
        return os.environ.get(f"DRA_PROMETHEUS_{name}", "")

    if not (url := arguments.prometheus or variable("URL")):
        return None
    flag = "--prometheus"
    try:
        prometheus.prometheus_url(url)
        flag = "--header"
        headers = prometheus.headers_named(arguments.header or variable("HEADERS").splitlines())
    except ValueError as error:
        raise UnusableInputError(InputProblem(flag, "", "", str(error))) from None
    if not arguments.query_timeout:
        raise UnusableInputError(InputProblem("--query-timeout", "", "", "expected more than 0"))
    return prometheus.PrometheusServer(
        url=url,
        token_file=arguments.token_file or variable("TOKEN_FILE"),
        ca_file=arguments.ca_file or variable("CA_FILE"),
        headers=headers,
        query=arguments.query or variable("QUERY") or prometheus.DEFAULT_QUERY,
        timeout_seconds=arguments.query_timeout,
    )
