"""What is allowed in a queue's spec but probably not meant. Conditions and `dra check` show the same list."""

from collections.abc import Collection, Iterator, Mapping

from dra_scheduling.basics.refusals import did_you_mean, in_short
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.queues.amounts import BUILT_IN_RESOURCES, GPU, INFINITE, DeviceResource, figure
from dra_scheduling.queues.models import ModelGap
from dra_scheduling.queues.omitted_terms import writes_weight
from dra_scheduling.queues.queue_spec import SPEC_UNITS, QueueProblem, QueueTerms, unit_advice
from dra_scheduling.queues.queue_tree import QueueTree
from dra_scheduling.queues.tree_repair import PARENT_PATH, SHOWN_NAMES
from kube_cel.quantity import NANO_PER_UNIT


def queue_warnings(tree: QueueTree, queue: str, classes: Collection[str]) -> tuple[QueueProblem, ...]:
    """Return the warnings about a queue that has no errors. `classes` are the DeviceClasses, empty if unknown."""
    if tree.errors(queue):
        return ()
    terms = tree.stated_terms(queue)
    return (
        *_about_definitions(tree, tree.written_terms(queue)),
        *_about_slips(tree, terms),
        *_about_move(tree, terms),
        *_about_limits(tree, terms),
        *_about_units(terms),
        *_about_children(tree, terms),
        *_about_devices(tree, terms, classes),
        *_about_default(tree, terms),
        *_about_models(tree, terms),
        *_about_sum(tree, terms),
        *_about_weight(tree, terms),
    )


def unlisted_warnings(terms: QueueTerms, unlisted: Mapping[str, Collection[str]]) -> Iterator[QueueProblem]:
    """Yield the ways around the queue's quotas and limits, given the unlisted DeviceClasses by resource."""
    for resource, path in terms.paths.items():
        quota, limit, _ = terms.allowance(resource)
        if resource in unlisted and (limit < INFINITE or 0 < quota < INFINITE):
            names = in_short(sorted(unlisted[resource]), SHOWN_NAMES)
            message = f"claims for DeviceClass {names} get {resource} devices for free: {listing_advice(resource)}"
            yield QueueProblem("DeviceClassNotCharged", path, message)


def model_warnings(tree: QueueTree, queue: str, gaps: Mapping[str, ModelGap]) -> Iterator[QueueProblem]:
    """Yield the models that the queue defines, and whose limits may not work as they are meant."""
    written = tree.written_terms(queue)
    for one in written.defined:
        if one.name in tree.repaired.overruled:
            continue
        path = written.paths[one.name]
        if gaps.get(one.name) is ModelGap.ABSENT:
            yield QueueProblem(ModelGap.ABSENT.value, path, _no_device_text(one))
        elif one.name in gaps:
            message = (
                f"GPUs of device plugins never count as {one.name}: for these, write nodeSelector without selectors"
            )
            yield QueueProblem(ModelGap.PLUGIN.value, path, message)


def listing_advice(resource: str) -> str:
    """Return how to make a DeviceClass count for the resource."""
    if resource == GPU:
        return "add it to DRA_GPU (--gpu)"
    return (
        f"for a GPU model, replace the deviceClasses of {resource} with their selectors, or with a nodeSelector; "
        "list this class too only if all its devices should count"
    )


def parent_warning(tree: QueueTree, queue: str) -> str:
    """Return the warning for pods that name a queue with children; empty for any other queue."""
    names = in_short(tree.children(queue), SHOWN_NAMES)
    return names and f"queue {queue} has child queues ({names}): pods that name it get only the quota that these leave"


def _no_device_text(model: DeviceResource) -> str:
    field = "selectors, which see only DRA devices" if model.selectors else "nodeSelector"
    return f"no ready node has a device of {model.name}: check its {field}"


def _earlier_text(tree: QueueTree, resource: str) -> str:
    """Tell the definition that is in force. No Queue shows it any more, and the repair needs it."""
    earlier = tree.device_resources.get(resource)
    if earlier is not None and earlier == DeviceResource(resource, (), node_selector=earlier.node_selector):
        shown = "nodeSelector " + ",".join(f"{key}={value}" for key, value in earlier.node_selector)
    else:
        shown = "see kubectl get holdsets -o yaml"
    return f"until one has, the earlier definition applies ({shown})"


def _about_definitions(tree: QueueTree, written: QueueTerms) -> Iterator[QueueProblem]:
    overruled = tree.repaired.overruled
    for resource, path in written.paths.items():
        if old_name := tree.repaired.renamed.get(resource):
            message = f"{resource} is defined as {old_name} was, and takes effect only once no queue uses that name"
            yield QueueProblem("DeviceResourceUndefined", path, message, is_mistake=True)
        elif (unmatched := overruled.get(resource)) is not None:
            if unmatched in written.defined:
                message = f"{_no_device_text(unmatched)}; {_earlier_text(tree, resource)}"
                yield QueueProblem(ModelGap.ABSENT.value, path, message, is_mistake=True)
        elif resource in overruled or not (resource in BUILT_IN_RESOURCES or resource in tree.device_resources):
            effect = (
                f" any more; {_earlier_text(tree, resource)}"
                if resource in overruled
                else f", so nothing is charged to it{did_you_mean(resource, tree.device_resources)}"
            )
            message = f"no queue has deviceClasses, nodeSelector or selectors for {resource}{effect}"
            yield QueueProblem("DeviceResourceUndefined", path, message, is_mistake=True)


def _about_slips(tree: QueueTree, terms: QueueTerms) -> Iterator[QueueProblem]:
    written = tree.written_terms(terms.name)
    for resource, field in tree.repaired.slips.get(terms.name, ()):
        was = figure(resource, getattr(terms.allowance(resource), field))
        path = f"{written.paths[resource]}.{field}" if resource in written.paths else "$.spec"
        if field == "quota" and not written.writes_quota(resource):
            message = f"an edit left out the {resource} quota, which stays {was} until you write one, even if that is 0"
            yield QueueProblem("QuotaOmitted", path, message, is_mistake=True)
        else:
            advice = unit_advice(resource, field, getattr(written.allowance(resource), field))
            yield QueueProblem("AmountVerySmall", path, f"{advice}; until then it stays {was}", is_mistake=True)


def _about_move(tree: QueueTree, terms: QueueTerms) -> Iterator[QueueProblem]:
    if terms.name in tree.repaired.delayed_moves:
        parent = tree.written_terms(terms.name).parent
        message = f"the new parentQueue is delayed, since the quota of {parent} does not cover its children's; raise it"
        yield QueueProblem("MoveDelayed", PARENT_PATH, message)


def _about_default(tree: QueueTree, terms: QueueTerms) -> Iterator[QueueProblem]:
    if terms.name == DEFAULT_QUEUE and not tree.has_remainder and min(terms.allowance(GPU)[:2]) >= INFINITE:
        rivals = [name for name in tree.children(terms.parent) if 0 < tree.terms(name).allowance(GPU).quota < INFINITE]
        if rivals:
            message = (
                f"its gpu quota is unlimited, so pods without a queue can take and keep the quota of "
                f"{in_short(rivals, SHOWN_NAMES)}; set a number"
            )
            yield QueueProblem("DefaultQuotaUnlimited", f"{terms.paths[GPU]}.quota", message)


def _about_models(tree: QueueTree, terms: QueueTerms) -> Iterator[QueueProblem]:
    """Warn a queue that was left out when others got quotas by model."""
    models = [name for name in tree.models.of_gpu if name in tree.models.with_quota]
    is_left_out = models and not any(name in terms.paths or terms.allowance(name).quota for name in models)
    if is_left_out and 0 < terms.allowance(GPU).quota < INFINITE:
        message = (
            f"its gpu quota protects no preemptible pod on {in_short(models, SHOWN_NAMES)}, "
            "of which other queues have quotas; set its own, even if that is 0"
        )
        yield QueueProblem("NoQuotaOfModels", terms.paths.get(GPU, "$.spec"), message)


def _about_sum(tree: QueueTree, terms: QueueTerms) -> Iterator[QueueProblem]:
    quotas = [terms.allowance(name).quota for name in tree.models.of_gpu if name in tree.models.with_quota]
    if (own := terms.allowance(GPU).quota) < (total := sum(quotas)) < INFINITE:
        message = (
            f"the gpu quota of {figure(GPU, own)} is below the sum of its models' quotas ({figure(GPU, total)}): "
            "it bounds only non-preemptible pods and protected replicas; omit it, and change the models' quotas"
        )
        yield QueueProblem("QuotaBelowModels", f"{terms.paths.get(GPU, '$.spec')}.quota", message)


def _about_limits(tree: QueueTree, terms: QueueTerms) -> Iterator[QueueProblem]:
    for resource, path in terms.paths.items():
        quota, limit, _ = terms.allowance(resource)
        subject = f"the {resource} limit of {figure(resource, limit)}"
        if limit < quota and (quota < INFINITE or not limit) and resource not in tree.models.only_limited:
            advice = "" if limit else "; omit it for none, and pause a queue by its stopPolicy"
            message = f"{subject} is below the quota ({figure(resource, quota)}){advice}"
            yield QueueProblem("LimitBelowQuota", f"{path}.limit", message)
        above = tree.terms(terms.parent).allowance(resource).limit
        if above < limit < INFINITE:
            message = f"{subject} is above that of its parent {terms.parent} ({figure(resource, above)})"
            yield QueueProblem("LimitAboveParent", f"{path}.limit", message)


def _about_weight(tree: QueueTree, terms: QueueTerms) -> Iterator[QueueProblem]:
    quota, limit, weight = terms.allowance(GPU)
    if GPU in terms.unweighted and not weight and quota < limit:
        other = next(name for name in tree.children(terms.parent) if writes_weight(tree.stated_terms(name), GPU))
        message = f"its omitted gpu weight is 0, since its sibling {other} has one: set its own, even if that is 0"
        yield QueueProblem("WeightOmitted", f"{terms.paths[GPU]}.overQuotaWeight", message)


def _about_units(terms: QueueTerms) -> Iterator[QueueProblem]:
    """Warn of less than one CPU or GB in all, or than half of one for each guaranteed GPU. Thousands are meant."""
    gpus = terms.allowance(GPU).quota
    least = max(1000, 500 * gpus // NANO_PER_UNIT if gpus < INFINITE else 0)
    for resource, unit in SPEC_UNITS.items():
        for field, amount in zip(("quota", "limit"), terms.allowance(resource)[:2], strict=True):
            if amount < INFINITE and 0 < (written := amount / unit) < least and written % 1000:
                message = unit_advice(resource, field, amount)
                yield QueueProblem("AmountVerySmall", f"{terms.paths.get(resource, '$.spec')}.{field}", message)


def _about_children(tree: QueueTree, terms: QueueTerms) -> Iterator[QueueProblem]:
    promised: dict[str, int] = {}
    for child in tree.children(terms.name):
        for resource, allowance in tree.stated_terms(child).allowances.items():
            # An unlimited quota is whatever the parent has.
            if allowance.quota < INFINITE:
                promised[resource] = promised.get(resource, 0) + allowance.quota
    for resource, amount in sorted(promised.items()):
        own = min(terms.allowance(resource)[:2])
        if amount > own:
            message = (
                f"the {resource} quotas of its children add up to {figure(resource, amount)}, "
                f"but it is guaranteed only {figure(resource, own)}"
            )
            yield QueueProblem("ChildrenAboveParent", terms.paths.get(resource, "$.spec"), message)


def _about_devices(tree: QueueTree, terms: QueueTerms, classes: Collection[str]) -> Iterator[QueueProblem]:
    for defined in terms.defined:
        path, valid = terms.paths[defined.name], tree.device_resources[defined.name]
        if defined != valid:
            message = f"an older queue defines {defined.name} differently, and its definition is used"
            yield QueueProblem("DeviceResourceConflict", path, message)
        elif classes and (unknown := [name for name in defined.device_classes if name not in classes]):
            message = f"DeviceClass {unknown[0]} of {defined.name} does not exist{did_you_mean(unknown[0], classes)}"
            yield QueueProblem("DeviceClassNotFound", f"{path}.deviceClasses", message)
