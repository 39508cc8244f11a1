"""The pages of the view, and where each one is."""

from typing import NamedTuple


class PageRoute(NamedTuple):
    """A page. `path` names its values in braces, `section` is its place in the menu, `page` is `module:function`."""

    path: str
    section: str
    page: str
    takes_form: bool = False


ROUTES = {
    "overview": PageRoute("", "overview", "overview_page:overview_page"),
    "devices": PageRoute("devices", "devices", "device_map:devices_page"),
    "pool": PageRoute("devices/{driver}/{pool}", "devices", "device_pages:pool_page"),
    "device": PageRoute("devices/{driver}/{pool}/{name}", "devices", "device_pages:device_page"),
    "node": PageRoute("nodes/{name}", "devices", "device_pages:node_page"),
    "claim": PageRoute("claims/{namespace}/{name}", "devices", "device_pages:claim_page"),
    "queues": PageRoute("queues", "queues", "queue_pages:queues_page"),
    "queue": PageRoute("queues/{name}", "queues", "queue_pages:queue_page"),
    "jobs": PageRoute("jobs", "jobs", "queue_pages:jobs_page"),
    "job": PageRoute("jobs/{namespace}/{name}/{kind}", "jobs", "job_pages:job_page"),
    "pod": PageRoute("pods/{namespace}/{name}", "jobs", "job_pages:pod_page"),
    "evictions": PageRoute("evictions", "jobs", "job_pages:evictions_page"),
    "nodeclaims": PageRoute("nodeclaims", "nodeclaims", "nodeclaim_pages:nodeclaims_page"),
    "nodeclaim": PageRoute("nodeclaims/{name}", "nodeclaims", "nodeclaim_pages:nodeclaim_page"),
    "search": PageRoute("search", "search", "search_page:search_page"),
    "whatif": PageRoute("what-if", "whatif", "whatif_page:whatif_page", takes_form=True),
}
