"""The phrases for what a pod needs and what there is, and a `WaitReason` as a line or a sentence."""

import re

from dra_reports.text.blocks import counted
from dra_scheduling.allocation import refusals
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.product_names import MODEL_ATTRIBUTES
from dra_scheduling.model.metadata.wait_reason import WaitReason
from dra_scheduling.model.pods import Pod, claim_keys
from dra_scheduling.state.gang_refusals import GangRefusal, ObstacleKind

NO_SUCH_DEVICE = "no node has such a device"
ONE_POD, EACH_POD = "it", "each pod"
WHERE_IT_MAY_RUN = " where it may run"
_MODEL = re.compile(rf"""\.(?:{"|".join(MODEL_ATTRIBUTES)}|profile) *== *["']([^"']+)["']""")


def models_named(selectors: str) -> list[str]:
    """Return the product and profile that selectors ask for, as far as they plainly do."""
    return _MODEL.findall(selectors) if "||" not in selectors and "!" not in selectors else []


def devices_text(count: int, device_class: str, selectors: str) -> str:
    """Return a number of devices by the model that their selectors name, else by their class."""
    if models := models_named(selectors):
        return f"{count} {' '.join(models)}"
    return f"{refusals.devices(count, *(['matching'] if selectors else []))} of class {device_class}"


def asked_devices(cluster: Cluster, pod: Pod, count: int = 0, subject: str = "") -> str:
    """Return `devices_text` for the pod's only request of so many devices, or for its only request of any.

    Among several, the `subject` of a refusal picks one by its resource or class.
    """
    claims = filter(None, map(cluster.claims.get, claim_keys(pod).values()))
    asked = [(amount, name, f"{amount} {name}") for name, amount in pod_requests(pod).items() if "/" in name]
    for one in (request.exactly for claim in claims for request in claim.spec.devices.requests):
        selectors = " ".join(each.cel.expression for each in one.selectors if each.cel) if one else ""
        name = one.device_class_name if one else ""
        asked.append((one.wanted, name, devices_text(one.wanted, name, selectors)) if one else (0, "", ""))
    found = [(name, text) for wanted, name, text in asked if count in {0, wanted}]
    texts = [text for name, text in found if len(found) == 1 or (subject and name == subject)]
    return texts[0] if len(texts) == 1 else ""


def free_text(free: int, amount: str = "") -> str:
    """Return how many are free on the best node, or which `amount`."""
    amount = amount or str(free)
    return f"at most {amount} {'are' if amount.isdigit() and amount != '1' else 'is'} free" if free else "none is free"


def on_one_node(need: str, devices: int | None = None) -> str:
    """Return what a pod needs. `devices` is their number, if it needs devices."""
    return need if devices == 1 else f"{need} on one node"


def level_noun(level: str) -> str:
    """Return a topology level as a noun: `rack` for the label `example.com/rack`."""
    return level.rpartition("/")[2]


def gang_text(refusal: GangRefusal, need: str) -> str:
    """Return why a gang does not fit although a node takes one of its pods, each of which has this `need`."""
    obstacle, domain = refusal.obstacle, refusal.domain
    if refusal.gave_up:
        return "the search for nodes for the whole gang ran out of time"
    if obstacle.kind is not ObstacleKind.ROOM or obstacle.wanted == 1 or refusal.placed > 0 or refusal.later:
        return f"the gang {refusal.text(is_job_known=True)}"
    limit = f" (limited by {obstacle.detail})" if obstacle.detail else ""
    each = f", each with {need}" if need and not limit else ""
    if domain is None:
        return f"it needs {obstacle.wanted} pods at once{each}; there is room for {obstacle.pods}{limit}"
    who = f"subgroup {domain.subgroup}" if domain.subgroup else "it"
    which = "that of its running pods" if domain.has_members else "the best one"
    room = f"{which}, {domain.name}, has room for {obstacle.pods}{limit}"
    return f"{who} needs {obstacle.wanted} pods in one {level_noun(domain.level)}{each}; {room}"


def line_of(reason: WaitReason) -> str:
    """Return the cause with its figures, for a row of a list."""
    detail = "; ".join(filter(None, (reason.detail, reason.instead)))
    if reason.needs:
        return f"needs {reason.needs}; {detail}"
    return f"on {counted(reason.nodes, 'node')}: {detail}" if reason.nodes else detail


def sentence_of(reason: WaitReason, who: str) -> str:
    """Return the cause with its figures, about a job whose pending pods are called `who`."""
    line = line_of(reason)
    if reason.needs:
        return f"{who} {line}"
    return f"no node takes {'its pods' if who == EACH_POD else who}; {line}" if reason.nodes else line


def followed_by(text: str, sentence: str) -> str:
    """Return a text, which may end in a question, with another sentence if there is one."""
    return f"{text}{'' if text.endswith('?') else '.'} {sentence}" if sentence else text
