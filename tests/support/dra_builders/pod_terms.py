"""The YAML shorthand for inter-pod affinity and topology spread; `README.md` beside this file has its words."""

from dra_builders.shorthand import LABELS, Json, expressions

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"
OWN_WORDS = frozenset({"by", "of", "weight", "soft"})


def label_selector(written: Json) -> Json:
    """Return a selector: `app: web` is in `matchLabels`, lists and mappings are expressions."""
    equal = {key: value for key, value in written.items() if isinstance(value, str)}
    others = expressions({key: value for key, value in written.items() if key not in equal})
    return {key: value for key, value in (("matchLabels", equal), ("matchExpressions", others)) if value}


def pod_affinity(written: list[Json]) -> Json:
    """Return a `podAffinity` or `podAntiAffinity`; terms with a `weight` are preferred, the others required."""
    return {
        REQUIRED: [_term(one) for one in written if "weight" not in one],
        PREFERRED: [{"weight": one["weight"], "podAffinityTerm": _term(one)} for one in written if "weight" in one],
    }


def spread_constraint(written: Json) -> Json:
    """Return a topology spread constraint, by default a hard one with `maxSkew: 1`."""
    action = "ScheduleAnyway" if written.get("soft") else "DoNotSchedule"
    return {"maxSkew": 1, "whenUnsatisfiable": action, **_term(written)}


def _term(written: Json) -> Json:
    return {
        "topologyKey": LABELS.get(written["by"], written["by"]),
        **({"labelSelector": label_selector(written["of"])} if "of" in written else {}),
        **{key: value for key, value in written.items() if key not in OWN_WORDS},
    }
