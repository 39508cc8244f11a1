"""Which resource names are extended resources, and the name under which every DeviceClass can be asked for."""

from functools import lru_cache

from dra_scheduling.basics.label_syntax import DNS_SUBDOMAIN, NAME_PART
from dra_scheduling.model.pods import Pod

IMPLICIT_PREFIX = "deviceclass.resource.kubernetes.io/"
NATIVE_DOMAIN = "kubernetes.io/"
QUOTA_PREFIX = "requests."
MAX_DOMAIN = 253 - len(QUOTA_PREFIX)
"""The quota name `requests.<name>` has to be a qualified name, too."""


def implicit_name(class_name: str) -> str:
    """Return the extended resource name that a class has without being given one."""
    return IMPLICIT_PREFIX + class_name


@lru_cache(maxsize=4096)
def is_extended_name(name: str) -> bool:
    """Whether DRA may serve this resource: an extended resource name, or the implicit name of a class.

    Native names (`cpu`, `hugepages-2Mi`, anything of `kubernetes.io/`) and quota names are none.
    """
    if name.startswith(IMPLICIT_PREFIX):
        return NAME_PART.fullmatch(name, len(IMPLICIT_PREFIX)) is not None
    return is_explicit_name(name)


@lru_cache(maxsize=4096)
def is_explicit_name(name: str) -> bool:
    """Whether a DeviceClass may have this name in `spec.extendedResourceName`."""
    domain, slash, rest = name.partition("/")
    if not slash or NATIVE_DOMAIN in name or name.startswith(QUOTA_PREFIX):
        return False
    return len(domain) <= MAX_DOMAIN and bool(DNS_SUBDOMAIN.fullmatch(domain)) and bool(NAME_PART.fullmatch(rest))


def is_cpu_pod(pod: Pod) -> bool:
    """Whether the pod has neither claims nor extended resources, be they charged to a queue or not."""
    if pod.spec.resource_claims:
        return False
    for one in (*pod.spec.containers, *pod.spec.init_containers):
        for name, amount in (one.resources.limits | one.resources.requests).items():
            if amount.nano and is_extended_name(name):
                return False
    return True
