"""Where Karpenter and the two managers of Cluster API come from."""

from dra_workloads.suite import Suite

SUITE = Suite(
    "machines",
    {
        "karpenter": ("sigs.k8s.io/karpenter", "/kwok"),
        "cluster-api": ("sigs.k8s.io/cluster-api", "/core"),
        "kubeadm-bootstrap": ("sigs.k8s.io/cluster-api", "/bootstrap/kubeadm"),
    },
    # It renders the rights of the role cluster-api.
    tools=("helm",),
)
