"""`dra-operator --unmark-nodes`: the last step of uninstalling."""

from dra_access.errors import NoAccessError
from dra_kube.api import JSON, Api
from dra_kube.errors import ApiError
from dra_operator.api.client import HttpApi
from dra_operator.api.credentials import open_connection
from dra_operator.api.leftover_marks import unmark, unmarking_patch
from dra_operator.api_resources import NODES
from dra_operator.logs import configure, log
from dra_operator.settings import Settings
from dra_operator.watch.freshness import list_pages

_log = log("uninstall")


async def unmark_nodes(settings: Settings) -> int:
    """Take our marks off all nodes, and return the exit code."""
    configure(settings)
    try:
        api = HttpApi(open_connection(settings.kubeconfig, settings.context))
        try:
            return int(not await _unmark_all(api))
        finally:
            await api.close()
    except (ApiError, NoAccessError) as error:
        _log.error("could not list the nodes", error=str(error))
        return 1


async def _unmark_all(api: Api) -> bool:
    pages, is_done = list_pages(api, NODES.path, JSON), True
    for name in [one["metadata"]["name"] async for page in pages for one in page["items"] if unmarking_patch(one)]:
        try:
            if await unmark(api, name):
                _log.info("removed the marks", node=name)
        except ApiError as error:
            is_done = False
            _log.error("could not remove the marks", node=name, error=str(error))
    return is_done
