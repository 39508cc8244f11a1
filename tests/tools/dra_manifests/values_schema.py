"""The schema of the chart's values. The part on settings follows from the operator's own table."""

from enum import StrEnum
from typing import get_args

from dra_cli.commands.install.flags import RESERVED_SHARDS
from dra_cli.manifests.shipped_files import OTHER_OWNERS
from dra_cli.ui.flags import BY_HEADERS, BY_TOKEN, PUBLIC_URL
from dra_controlplane.client import Json
from dra_operator.settings import SETTINGS, Role
from dra_scheduling.basics.label_syntax import DNS_SUBDOMAIN, NAME_PART
from dra_scheduling.jobs.opt_in_terms import EFFECTS, RESOURCE_PATTERN
from dra_scheduling.model.shards import SHARD_NAME
from dra_scheduling.settings.setting import OFF_WORDS, Setting

FIXED = frozenset(
    {
        "roles",
        "leader_elect",
        "http_address",
        "namespace",
        "identity",
        "kubeconfig",
        "context",
        "default_queue",
        "shard",
    }
    | {f"cluster_api_{one}" for one in ("namespace", "cluster", "kinds", "kubeconfig")}
)
"""Settings that the chart or the pod decides."""
FLAG: Json = {"type": "boolean"}
FLAG_OR_AUTO: Json = {"type": ["boolean", "string"], "enum": [True, False, "auto"]}
TEXT: Json = {"type": "string"}
NAME: Json = {"type": "string", "minLength": 1}
REPOSITORY: Json = {"type": "string", "pattern": "^([^/@ ]+/)*[^/:@ ]+$"}
"""Neither a tag, nor the slash that an unset $REGISTRY leaves in front."""
NAMES: Json = {"type": "array", "items": NAME}
LABELS: Json = {"type": "object", "additionalProperties": TEXT}
OBJECTS: Json = {"type": "array", "items": {"type": "object"}}
DURATION = r"^(\d+(\.\d+)?(ms|s|m|h))+$"
PORT: Json = {"type": "integer", "minimum": 1, "maximum": 65535}


def values_schema() -> Json:
    """The content of values.schema.json. An unknown key is an error everywhere."""
    amount = {"type": "number", "minimum": -1}
    amounts = _object(quota=amount, limit=amount, overQuotaWeight={"type": "number", "minimum": 0})
    quantities = {"type": "object", "additionalProperties": {"type": ["string", "number"]}}
    definitions = {
        "settings": _object(**{one.variable: _setting(one) for one in SETTINGS if one.field not in FIXED}),
        "pod": _object(
            priorityClassName=TEXT,
            nodeSelector=LABELS,
            tolerations=OBJECTS,
            affinity={"type": "object"},
            labels=LABELS,
            annotations=LABELS,
            env=OBJECTS,
            volumes=OBJECTS,
            volumeMounts=OBJECTS,
        ),
        "role": _object(
            enabled=FLAG,
            replicas={"type": "integer", "minimum": 0},
            resources=_object(requests=quantities, limits=quantities),
            settings=_defined("settings"),
            pod=_defined("pod"),
        ),
    }
    of_shard = {name: rule for name, rule in definitions["role"]["properties"].items() if name != "enabled"}
    shard = _object(name={**TEXT, "pattern": SHARD_NAME, "not": {"enum": list(RESERVED_SHARDS)}}, **of_shard)
    ports = {"type": "array", "minItems": 1, "items": {"type": "object", "required": ["containerPort"]}}
    container = {"required": ["image", "ports"], "properties": {"image": NAME, "ports": ports}}
    values = _object(
        image=_object(
            repository=REPOSITORY,
            tag={"type": ["string", "integer"]},
            digest={"type": "string", "pattern": "^(sha256:[0-9a-f]{64})?$"},
            pullPolicy={"enum": ["Always", "IfNotPresent", "Never"]},
            pullSecrets=NAMES,
        ),
        crds=_object(
            own=FLAG, kai=FLAG, karpenter=FLAG, replace={"type": "array", "items": {"enum": list(OTHER_OWNERS)}}
        ),
        settings=_defined("settings"),
        roles=_object(**{role.value: _defined("role") for role in Role}),
        shards={"type": "array", "items": {**shard, "required": ["name"]}},
        pod=_defined("pod"),
        clusterApi=_object(
            cluster=TEXT,
            namespace=TEXT,
            kinds={"type": "array", "items": {**TEXT, "pattern": r"^[A-Z][A-Za-z0-9]*(\.[-a-z0-9.]+)?$"}},
            kubeconfigSecret=TEXT,
        ),
        prometheus=_object(
            url={**TEXT, "pattern": "^(https?://.+)?$"},
            tokenSecret=TEXT,
            caConfigMap=TEXT,
            headers=LABELS,
            query=TEXT,
        ),
        defaultQueue=_object(enabled=FLAG, resources=_object(gpu=amounts, cpu=amounts, memory=amounts)),
        queueWarnings=_object(enabled=FLAG),
        priorityClasses=_object(enabled=FLAG),
        soleScheduler=_object(enabled=FLAG, nodeName=TEXT, apiServerPort=PORT, httpPort=PORT),
        fractions=_object(enabled=FLAG),
        jobPolicy=_object(enabled=FLAG),
        optIn=_opt_in(),
        tenants=_object(
            enabled=FLAG,
            namespaceLabel={**TEXT, "pattern": r"^[\w./-]+$"},
            sharedQueues=NAMES,
            maxGracePeriodSeconds={"type": "integer", "minimum": 30},
        ),
        editRights=_object(enabled=FLAG),
        queueReaders=NAMES,
        view=_object(
            enabled=FLAG,
            url={**TEXT, "pattern": f"^({PUBLIC_URL})?$"},
            login={"enum": [BY_TOKEN, BY_HEADERS]},
            proxy={"type": "object", "if": {"minProperties": 1}, "then": container},
            args=NAMES,
            resources=of_shard["resources"],
            pod=_defined("pod"),
        ),
        uninstallHook=_object(enabled=FLAG_OR_AUTO),
        flowSchema=_object(enabled=FLAG, priorityLevel=NAME),
        service=_object(enabled=FLAG, annotations=LABELS),
        networkPolicy=_object(enabled=FLAG, **{"from": OBJECTS}),
        monitoring=_object(
            podMonitor=_object(enabled=FLAG, interval={**TEXT, "pattern": r"^(\d+(ms|s|m|h))+$"}, labels=LABELS),
            alerts=_object(enabled=FLAG, labels=LABELS),
            dashboard=_object(enabled=FLAG, labels=LABELS),
        ),
        # Helm adds `global` to the values of a subchart, and its parent's condition is usually `enabled`.
        **{"global": {"type": "object"}, "enabled": FLAG},
    )
    return {"$schema": "http://json-schema.org/draft-07/schema#", **values, "definitions": definitions}


def _opt_in() -> Json:
    """A malformed selector or toleration would make the server refuse all our pods."""
    key = {**TEXT, "pattern": f"^({DNS_SUBDOMAIN.pattern}/)?{NAME_PART.pattern}$"}
    value = {**TEXT, "pattern": f"^({NAME_PART.pattern})?$"}
    toleration = _object(key=key, operator={"enum": ["Equal", "Exists"]}, value=value, effect={"enum": list(EFFECTS)})
    with_both = {"required": ["operator", "value"], "properties": {"operator": {"const": "Exists"}, "value": NAME}}
    return _object(
        enabled=FLAG,
        allDevices=FLAG_OR_AUTO,
        resources={"type": "array", "items": {**TEXT, "pattern": RESOURCE_PATTERN}},
        nodeSelector={"type": "object", "propertyNames": key, "additionalProperties": value},
        tolerations={"type": "array", "items": {**toleration, "required": ["key"], "not": with_both}},
    )


def _object(**properties: Json) -> Json:
    return {"type": "object", "additionalProperties": False, "properties": properties}


def _defined(name: str) -> Json:
    return {"$ref": f"#/definitions/{name}"}


def _setting(setting: Setting) -> Json:
    kind, meta = get_args(setting.kind)
    rule = TEXT
    if kind is bool:
        rule = {"enum": [True, False, "true", "false"]}
    elif kind in {int, float}:
        # `--set` passes a fraction as a string.
        number, pattern = ("integer", r"^\d+$") if kind is int else ("number", r"^-?\d+(\.\d+)?$")
        bounds = {key: value for key, value in (("minimum", meta.ge), ("maximum", meta.le)) if value is not None}
        rule = {"type": [number, "string"], "pattern": pattern, **bounds}
        if meta.extra.get("is_duration"):
            rule["pattern"] += f"|{DURATION}"
        if meta.extra.get("off") is not None:
            rule["pattern"] += f"|^({'|'.join(OFF_WORDS)})$"
            rule |= {"type": [number, "string", "boolean"], "not": {"const": True}}
    elif isinstance(kind, type) and issubclass(kind, StrEnum):
        rule = {"enum": [one.value for one in kind]}
    return {"description": "Advanced. " * setting.is_advanced + setting.help, **rule}
