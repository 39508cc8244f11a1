"""The options of the admission policy for opting in, as the setting DRA_OPT_IN has them."""

import re

import msgspec

from dra_scheduling.basics.label_syntax import is_label_key, is_label_value
from dra_scheduling.extended_resources.resource_names import DEVICE_RESOURCES, is_device_name
from dra_scheduling.model.base import Value
from dra_scheduling.model.namespaces import NAMESPACE_QUEUE_LABEL
from dra_scheduling.model.node_selectors import Toleration

RESOURCE_PATTERN = r"^[-a-z0-9.*]+/[-A-Za-z0-9_.*]+$"
TENANT_LABEL = NAMESPACE_QUEUE_LABEL
EFFECTS = ("NoSchedule", "PreferNoSchedule", "NoExecute")


class OptInTerms(Value, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The chart's values under `optIn`. A namespace with the `tenant_label` has no guests."""

    all_devices: bool = False
    fractions: bool = True
    """Whether an annotation for a fraction of a GPU sends a pod to us."""
    tenants: bool = True
    """Whether a tenant's pods with devices come to us even without `all_devices`."""
    resources: tuple[str, ...] = DEVICE_RESOURCES
    node_selector: dict[str, str] = msgspec.field(default_factory=dict)
    tolerations: tuple[Toleration, ...] = ()
    tenant_label: str = TENANT_LABEL

    def is_device(self, resource: str) -> bool:
        """Whether a pod that asks for this resource counts as one with devices."""
        return is_device_name(resource, self.resources)

    @property
    def needs_policy(self) -> bool:
        """Whether an option is set that only the mutating policies carry out."""
        return bool(self.all_devices or self.node_selector or self.tolerations)


DEFAULT_OPT_IN = OptInTerms()


def opt_in_terms_of(text: str) -> OptInTerms:
    """Return the terms in this JSON, the defaults for an empty text. Raises `ValueError`."""
    try:
        terms = msgspec.json.decode(text or "{}", type=OptInTerms)
    except msgspec.DecodeError as error:
        raise ValueError(f'expected JSON such as {{"allDevices":true}}: {error}') from error
    for name in terms.resources:
        if not re.fullmatch(RESOURCE_PATTERN, name):
            raise ValueError(f"expected an extended resource such as example.com/gpu or example.com/*, got {name!r}")
    for key, value in (*terms.node_selector.items(), *((one.key, one.value) for one in terms.tolerations)):
        if not (is_label_key(key) and is_label_value(value)):
            raise ValueError(f"expected the key and value of a label or taint, got {key!r} and {value!r}")
    for one in terms.tolerations:
        if one.effect not in {"", *EFFECTS}:
            raise ValueError(f"expected one of the effects {', '.join(EFFECTS)}, got {one.effect!r}")
    return terms
