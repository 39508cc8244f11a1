"""Random classes, drivers, volumes and claims.

Where kube-scheduler's answer would depend on the order of a Go map, there is no tie: volumes differ in size, and a node
reaches at most one CSIStorageCapacity of a class.
"""

from collections.abc import Iterator, Sequence

from dra_oracle.parts import Dice
from dra_oracle.world import Json
from dra_pod_oracle.random_labels import (
    BETA_ZONE,
    NODE_LABELS,
    REGION,
    ZONE,
    ZONES,
    Vocabulary,
    label_selector,
    labels,
    node_selector,
    sometimes,
)
from dra_pod_oracle.random_pods import TERMINATING
from dra_pod_oracle.world import CLASS_ANNOTATION, SELECTED_NODE, manifest

STORAGE = "storage.k8s.io/v1"
DISK, EBS, IN_TREE_EBS = "disk.example.com", "ebs.csi.aws.com", "kubernetes.io/aws-ebs"
PROVISIONERS = {"fast": DISK, "local": "kubernetes.io/no-provisioner", "cloud": EBS, "legacy": IN_TREE_EBS}
VOLUME_LABELS: Vocabulary = {"disk": ("ssd", "hdd")}
ZONE_LABELS: Vocabulary = {ZONE: (*ZONES, "z0__z1"), BETA_ZONE: ("z0", "z1__z2"), REGION: NODE_LABELS[REGION]}
ACCESS_MODES = (["ReadWriteOnce"], ["ReadWriteOnce", "ReadWriteMany"], ["ReadWriteOncePod"])


def storage_setup(dice: Dice, nodes: Sequence[str]) -> Iterator[Json]:
    """What administrators and drivers create: classes, capacities, drivers and CSINodes."""
    for name in PROVISIONERS:
        yield _storage_class(dice, name)
    for name in ("fast", "cloud"):
        yield from _capacities(dice, name)
    for driver in (DISK, EBS):
        spec = {"storageCapacity": dice.luck(0.85), **sometimes(dice, 0.2, preventPodSchedulingIfMissing=True)}
        yield manifest(STORAGE, "CSIDriver", driver) | {"spec": spec}
    yield from (_csi_node(dice, node) for node in nodes if dice.luck(0.9))


class RandomVolumes:
    """Gives pods volumes, and collects the claims, PersistentVolumes and attachments that go with them."""

    def __init__(self, dice: Dice, nodes: Sequence[str]) -> None:
        self._dice, self._nodes = dice, nodes
        self.objects: list[Json] = []

    def add_to(self, pod: Json) -> None:
        """Appends up to three volumes to the pod."""
        for number in range(self._dice.count((1, 5, 2, 1))):
            pod["spec"]["volumes"].append({"name": f"v{number}", **self._source(pod, f"v{number}")})

    def _source(self, pod: Json, volume: str) -> Json:
        dice, metadata = self._dice, pod["metadata"]
        if dice.luck(0.22):
            return _inline_disk(dice)
        used = [one["metadata"] for one in self.objects if one["metadata"].get("namespace") == metadata["namespace"]]
        shareable = [claim["name"] for claim in used if "ownerReferences" not in claim]
        if shareable and dice.luck(0.15):
            return {"persistentVolumeClaim": {"claimName": dice.one_of(shareable)}}
        claim = self._claim(f"{metadata['name']}-{volume}", metadata["namespace"])
        if dice.luck(0.85 if "nodeName" in pod["spec"] else 0.3):
            self._bind(claim)
        else:
            self._offer_volumes(claim)
        if dice.luck(0.88):
            return {"persistentVolumeClaim": {"claimName": claim["metadata"]["name"]}}
        owner = {"apiVersion": "v1", "kind": "Pod", "name": metadata["name"], "controller": True}
        claim["metadata"]["ownerReferences"] = [{**owner, "uid": metadata["uid"] if dice.luck(0.95) else "another"}]
        template = {field: claim["spec"][field] for field in ("accessModes", "resources")}
        return {"ephemeral": {"volumeClaimTemplate": {"spec": template}}}

    def _claim(self, name: str, namespace: str) -> Json:
        dice = self._dice
        claim = manifest("v1", "PersistentVolumeClaim", name, namespace=namespace, annotations={})
        claim["metadata"] |= sometimes(dice, 0.01, **TERMINATING)
        claim["metadata"]["annotations"] |= labels(dice, {CLASS_ANNOTATION: ["fast"]}, 0.05)
        claim["spec"] = {
            "storageClassName": (*PROVISIONERS, "missing", "")[dice.count((45, 25, 15, 8, 1, 1))],
            "accessModes": ACCESS_MODES[dice.count((5, 1, 3))],
            "resources": {"requests": {"storage": dice.one_of(("1Gi", "3Gi", "5G", "8Gi"))}},
            **sometimes(
                dice,
                0.06,
                volumeMode="Block",
                volumeAttributesClassName="gold",
                selector=label_selector(dice, VOLUME_LABELS),
            ),
        }
        if dice.luck(0.99):
            self.objects.append(claim)
        return claim

    def _bind(self, claim: Json) -> None:
        dice, volume = self._dice, self._volume(claim)
        name = volume["metadata"]["name"]
        volume["spec"]["claimRef"], volume["status"] = _reference(claim), {"phase": "Bound"}
        claim["spec"]["volumeName"] = name if dice.luck(0.98) else "missing"
        claim["metadata"]["annotations"] |= labels(dice, {"pv.kubernetes.io/bind-completed": ["yes"]}, 0.98)
        claim["status"] = {"phase": "Bound" if dice.luck(0.98) else "Lost"}
        if dice.luck(0.25):
            driver = volume["spec"].get("csi", {}).get("driver", EBS)
            spec = {"attacher": driver, "nodeName": dice.one_of(self._nodes), "source": {"persistentVolumeName": name}}
            self.objects.append(manifest(STORAGE, "VolumeAttachment", name) | {"spec": spec})

    def _offer_volumes(self, claim: Json) -> None:
        dice = self._dice
        claim["metadata"]["annotations"] |= labels(dice, {SELECTED_NODE: [*self._nodes, "gone"]}, 0.1)
        is_local = claim["spec"]["storageClassName"] == "local"
        for number in range(dice.count((0, 1, 2, 2) if is_local else (8, 1, 1))):
            volume = self._volume(claim)
            volume["metadata"] |= sometimes(dice, 0.05, **TERMINATING)
            volume["status"] = {"phase": "Available" if dice.luck(0.93) else "Released"}
            if number == 0 and dice.luck(0.15):
                volume["spec"]["claimRef"] = _reference(claim) | sometimes(dice, 0.5, uid=dice.one_of(("", "another")))

    def _volume(self, claim: Json) -> Json:
        """A new PersistentVolume, which most often suits the claim."""
        dice, number, wanted = self._dice, len(self.objects), claim["spec"]
        copied = ("storageClassName", "accessModes", "volumeMode", "volumeAttributesClassName")
        spec = {
            "accessModes": dice.one_of(ACCESS_MODES),
            "capacity": {"storage": f"{dice.one_of((4, 8, 10, 30)) * 1024 + number}Mi"},
            **{field: wanted[field] for field in copied if field in wanted and dice.luck(0.93)},
            **sometimes(dice, 0.65, nodeAffinity={"required": node_selector(dice)}),
        }
        handle = f"vol-{number if dice.luck(0.9) else 0}"
        sources: tuple[Json, ...] = (
            {"csi": {"driver": DISK, "volumeHandle": handle}},
            {"csi": {"driver": EBS, "volumeHandle": handle}},
            {"awsElasticBlockStore": {"volumeID": handle}},
            {"nfs": {"server": "files", "path": "/"}},
        )
        spec |= sources[0 if "volumeAttributesClassName" in spec else dice.count((6, 2, 1, 1))]
        own_labels = labels(dice, VOLUME_LABELS) | labels(dice, ZONE_LABELS, 0.12)
        self.objects.append(manifest("v1", "PersistentVolume", f"pv{number}", labels=own_labels) | {"spec": spec})
        return self.objects[-1]


def _reference(claim: Json) -> Json:
    return {field: claim["metadata"][field] for field in ("namespace", "name", "uid")}


def _inline_disk(dice: Dice) -> Json:
    name = dice.one_of("0001")
    disks: dict[str, Json] = {
        "gcePersistentDisk": {"pdName": f"disk-{name}"},
        "awsElasticBlockStore": {"volumeID": f"vol-{name}"},
        "iscsi": {"targetPortal": "portal", "iqn": f"iqn.2026-01.com.example:{name}", "lun": 0},
        "rbd": {"monitors": dice.some_of(("m0", "m1"), 2), "image": name, **sometimes(dice, 0.2, pool="other")},
        "csi": {"driver": DISK},
    }
    kind = dice.one_of(list(disks))
    return {kind: disks[kind] | sometimes(dice, 0.4, readOnly=True)}


def _storage_class(dice: Dice, name: str) -> Json:
    terms = [
        {"matchLabelExpressions": [{"key": key, "values": dice.some_of(NODE_LABELS[key], 2)} for key in keys]}
        for keys in dice.some_of(([ZONE], [ZONE, REGION]), 2)
    ]
    return {
        **manifest(STORAGE, "StorageClass", name),
        "provisioner": PROVISIONERS[name],
        **sometimes(dice, 0.97, volumeBindingMode="WaitForFirstConsumer"),
        **sometimes(dice, 0.2, allowedTopologies=terms),
    }


def _capacities(dice: Dice, class_name: str) -> Iterator[Json]:
    for zone in ZONES:
        yield {
            **manifest(STORAGE, "CSIStorageCapacity", f"{class_name}-{zone}", namespace="default"),
            "storageClassName": class_name,
            **sometimes(dice, 0.95, nodeTopology={"matchLabels": {ZONE: zone}}),
            # Without it, kube-scheduler panics when it scores by an object that has only maximumVolumeSize.
            "capacity": dice.one_of(("4Gi", "10Gi", "30Gi", "100Gi")),
            **sometimes(dice, 0.15, maximumVolumeSize=dice.one_of(("2Gi", "8Gi"))),
        }


def _csi_node(dice: Dice, node: str) -> Json:
    drivers = [
        {"name": driver, "nodeID": node, **sometimes(dice, 0.4, allocatable={"count": dice.count((1, 4, 4, 3))})}
        for driver in (DISK, EBS)
        if dice.luck(0.9)
    ]
    annotations = labels(dice, {"storage.alpha.kubernetes.io/migrated-plugins": [IN_TREE_EBS]}, 0.7)
    return manifest(STORAGE, "CSINode", node, annotations=annotations) | {"spec": {"drivers": drivers}}
