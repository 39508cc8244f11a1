"""Where the four controllers come from."""

from dra_workloads.suite import Suite

SUITE = Suite(
    "workloads",
    {
        "jobset": ("sigs.k8s.io/jobset", ""),
        "lws": ("sigs.k8s.io/lws", "/cmd"),
        "kuberay": ("github.com/ray-project/kuberay/ray-operator", ""),
        "mpi-operator": ("github.com/kubeflow/mpi-operator", "/cmd/mpi-operator"),
    },
)
