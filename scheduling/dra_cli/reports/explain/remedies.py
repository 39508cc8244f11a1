"""What lifts a refusal, by its reason. Each text completes a sentence after "if"."""

REMEDIES = {
    "NodeBeingSetUp": "the node is initialized",
    "NodeAvoided": "the time is over, or the EvictionRecord of the gang is deleted",
    "NodeHeldForGang": "the gang has started, or the pod has a higher priority",
    "NodeReserved": "the reserving job has started, or the pod ends in time or has a higher priority",
    "NodeUnschedulable": "the node is uncordoned",
    "NodeNameMismatch": "the pod does not name another node in spec.nodeName",
    "UntoleratedTaint": "the pod tolerates the taints of the node",
    "NodeSelectorMismatch": "the node gets the labels of the pod's node selector",
    "NodeAffinityMismatch": "the node meets the pod's required node affinity",
    "HostPortTaken": "the host ports of the pod become free on the node",
    "TooManyPods": "another pod leaves the node",
    "InsufficientResource": "that much becomes free on it, or it gets larger",
    "FeatureNotDeclared": "its kubelet has the feature, by an upgrade or a feature gate",
    "PodAffinityMismatch": "a pod that matches all required terms runs in its domain, or the terms are only preferred",
    "PodAntiAffinityMismatch": "the matching pods leave its domain, or the term is only preferred",
    "ExistingPodsAntiAffinity": "the pods with that term leave its domain, or the term does not select this pod",
    "TopologySpreadSkew": "the other domains catch up, maxSkew is raised, or the constraint is ScheduleAnyway",
    "TopologyLabelMissing": "it gets the label, with the value of an open domain",
    "VolumeNotFound": "the claim is created again, with a volume that exists",
    "VolumeNodeAffinityConflict": "the data is copied to a volume that the node can access",
    "VolumeZoneConflict": "the data is copied to a volume in the node's zone",
    "VolumeBindConflict": "a matching PersistentVolume is created for it, or the StorageClass can provision there",
    "InsufficientStorage": "storage is freed or added there, or the claim is smaller",
    "VolumeLimitExceeded": "enough volumes of the driver are detached from it",
    "CSIDriverMissing": "the CSI driver runs on it",
    "OverLimit": "the queue's limit is raised, or other pods of the queue end",
    "NonPreemptibleOverQuota": "the queue's quota is raised, or the pod is preemptible",
    "DiskConflict": "the other pod that uses the disk leaves",
}
"""For the refusals of one node."""
POD_REMEDIES = {
    "SchedulingGated": "the scheduling gates are removed",
    "OverLimit": REMEDIES["OverLimit"],
    "NonPreemptibleOverQuota": REMEDIES["NonPreemptibleOverQuota"],
    "QueueDoesNotExist": "the Queue is created, or the pod names another one",
    "QueueInvalid": "the field of the Queue that the message names is corrected",
    "QueueNotLeaf": "the pod names a queue without children",
    "ClaimOfAnotherQueue": "the pod is in the claim's queue, or has a claim of its own",
    "InvalidPodRule": "the pod is created again with that field corrected",
    "VolumeClaimNotFound": "the PersistentVolumeClaim is created in the pod's namespace",
    "VolumeClaimUnusable": "the claim or StorageClass that the message names is replaced",
    "VolumeClaimUnbound": (
        "the claim gets a volume, or a class with WaitForFirstConsumer (dra simulate --launch plays provisioners)"
    ),
    "VolumeClaimInUse": "the other pod is gone, or each pod has its own claim",
}
"""For the refusals that hold whatever the node."""
