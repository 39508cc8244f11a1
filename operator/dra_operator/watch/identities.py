"""Finds in the cache what may be told about an object of another namespace."""

from functools import partial

from dra_operator.watch.cache import Cache
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.jobs.job_names import Pseudonym, hidden_from
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import REGISTRY, ApiKind
from dra_scheduling.model.metadata.kept_queue import kept_queue
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import KubernetesObject

_KINDS = grouped_by((one for one in REGISTRY if one.is_namespaced), lambda one: one.name.lower())
_SHORT_WORDS = {"": "pod", "pods": "pod", "claim": "resourceclaim", "claims": "resourceclaim"}
_SHORT_WORDS |= {"pvc": "persistentvolumeclaim"}


def without_foreign_names(cache: Cache, namespace: str, text: str) -> str:
    """Return a text with the UID and queue of each object of another namespace in place of its name."""
    return hidden_from(namespace, text, partial(identity_in, cache))


def identity_in(cache: Cache, kind: str, key: ObjectKey) -> Pseudonym | None:
    """Return UID and queue of the object that a text names after this word, None if the cache has none."""
    word = kind.partition(".")[0].lower()
    kinds: list[ApiKind] = _KINDS.get(_SHORT_WORDS.get(word, word), [])
    value = next(filter(None, (cache.get(one.model, key) for one in kinds)), None)
    return None if value is None else Pseudonym(value.metadata.uid, _queue_of(cache, value, key))


def _queue_of(cache: Cache, value: KubernetesObject | None, key: ObjectKey) -> str:
    match value:
        case Pod():
            return kept_queue(value) or _queue_of(cache, cache.get(BindRequest, key), key)
        case BindRequest():
            return kept_queue(value)
        case PodGroup():
            return value.spec.queue
        case ResourceClaim() if value.status.reserved_for:
            user = ObjectKey(key.namespace, value.status.reserved_for[0].name)
            return _queue_of(cache, cache.get(Pod, user), user)
        case _:
            return ""
