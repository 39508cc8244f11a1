"""One stream of structured log lines: our own, and those of Kopf and aiohttp."""

import logging
import os
import sys
from collections.abc import Sequence

import structlog
from structlog.typing import FilteringBoundLogger, Processor

from dra_operator.settings import CONFIDENTIAL, SETTINGS, LogFormat, Settings, unknown_variables
from dra_scheduling import __version__

Log = FilteringBoundLogger

QUIET = {
    # One line with the uid of every object, several hundred kilobytes, when it stops.
    "kopf._core.reactor.queueing": logging.ERROR,
    # A line for each request while the API server is away; /readyz and one line of ours say it.
    "kopf._cogs.clients.api": logging.CRITICAL,
    # Every call of an event handler.
    "kopf.objects": logging.WARNING,
    # Their debug lines would come before the one that names version and settings.
    "kopf._core.reactor.running": logging.INFO,
    "kopf.activities.startup": logging.INFO,
    "aiohttp.access": logging.WARNING,
    "asyncio": logging.WARNING,
}
INITIALIZING = "storage is (re)initializing"
"""The API server's message with status 429 to the first requests for a kind, while it fills its cache."""
ALWAYS_ANNOUNCED = frozenset({"roles", "scheduler_name", "eviction", "nodeclaims", "leader_elect"})
"""The settings that say what the process may do to a cluster; others are announced where they are not the default."""


def configure(settings: Settings) -> None:
    """Send every log line to standard error in the chosen format."""
    shared: Sequence[Processor] = (
        structlog.contextvars.merge_contextvars,
        structlog.stdlib.add_log_level,
        structlog.stdlib.add_logger_name,
        structlog.processors.TimeStamper(fmt="iso", utc=True),
        structlog.processors.StackInfoRenderer(),
    )
    structlog.configure(
        processors=[
            structlog.stdlib.filter_by_level,
            *shared,
            structlog.stdlib.ProcessorFormatter.wrap_for_formatter,
        ],
        logger_factory=structlog.stdlib.LoggerFactory(),
        wrapper_class=structlog.stdlib.BoundLogger,
        cache_logger_on_first_use=True,
    )
    handler = logging.StreamHandler(sys.stderr)
    handler.setFormatter(
        structlog.stdlib.ProcessorFormatter(
            foreign_pre_chain=shared,
            processors=[structlog.stdlib.ProcessorFormatter.remove_processors_meta, *_renderers(settings)],
        )
    )
    root = logging.getLogger()
    # `kopf run` has added a handler of its own.
    root.handlers[:] = [handler]
    root.setLevel(settings.log_level.upper())
    for name, level in QUIET.items():
        logging.getLogger(name).setLevel(max(level, root.level))
    logging.getLogger("kopf._cogs.clients.watching").addFilter(_demote_initializing)


def _demote_initializing(record: logging.LogRecord) -> bool:
    """Make a debug line of Kopf's error about a kind that is not ready yet: it retries, and /readyz names the kind."""
    if record.levelno == logging.ERROR and INITIALIZING in record.getMessage():
        record.levelno, record.levelname = logging.DEBUG, "DEBUG"
    return logging.getLogger(record.name).isEnabledFor(record.levelno)


def log(name: str) -> Log:
    """Return the logger of a part of the operator."""
    logger: Log = structlog.get_logger(f"dra_operator.{name}")
    return logger


def announce(settings: Settings) -> None:
    """Log the first line, with version and settings, and a warning for each variable that is no setting."""
    texts = ((one, one.text_in(settings)) for one in SETTINGS)
    shown = {one.field: text for one, text in texts if one.field in ALWAYS_ANNOUNCED or text != one.default}
    shown |= dict.fromkeys(sorted(shown.keys() & CONFIDENTIAL.keys()), "(set)")
    log("program").info("starting dra-operator", version=__version__, **shown)
    for line in unknown_variables(os.environ):
        log("program").warning("a variable is ignored", problem=line)


def _renderers(settings: Settings) -> Sequence[Processor]:
    chosen = settings.log_format
    if chosen is LogFormat.AUTO:
        chosen = LogFormat.CONSOLE if sys.stderr.isatty() else LogFormat.JSON
    if chosen is LogFormat.CONSOLE:
        tracebacks = structlog.dev.plain_traceback
        return (structlog.dev.ConsoleRenderer(colors=sys.stderr.isatty(), exception_formatter=tracebacks),)
    return (structlog.processors.format_exc_info, structlog.processors.JSONRenderer(sort_keys=True))
