"""Where the shipped manifests are: inside the package of a wheel, at the top of a checkout."""

from pathlib import Path

from dra_kube.api import Json
from dra_scheduling.model.metadata.own_label import PART_OF, PROJECT

_PACKAGE = Path(__file__).resolve().parents[1]
ROOT = _PACKAGE / "shipped" if (_PACKAGE / "shipped").is_dir() else _PACKAGE.parents[1]
OPERATOR = ROOT / "manifests/rendered/operator.yaml"
"""The chart, rendered with its default values and without the CRDs."""
EXAMPLE = ROOT / "manifests/example/cluster.yaml"
WEB_VIEW_EXAMPLE = _PACKAGE / "ui/example.json.gz"
"""A dump of a busy cluster, which `make example` writes."""
WEB_VIEW_STYLE = _PACKAGE / "ui/static/style.css"
"""The report of a replay includes it, too."""
OTHER_OWNERS = {"kai": ("scheduling.run.ai", "kai.scheduler"), "karpenter": ("karpenter.sh",)}
"""The programs that may have installed some of the CRDs, and the API groups of these."""
OWNER_NAMES = {"kai": "KAI", "karpenter": "Karpenter"}
GENERATED = "controller-gen.kubebuilder.io/version"
"""An annotation of all their CRDs, and of none of ours."""
DEFINITION = "CustomResourceDefinition"
INSTALLED = (
    ("apps/v1", "Deployment", "deployments"),
    ("policy/v1", "PodDisruptionBudget", "poddisruptionbudgets"),
    ("v1", "Service", "services"),
    ("networking.k8s.io/v1", "NetworkPolicy", "networkpolicies"),
    ("v1", "ResourceQuota", "resourcequotas"),
    ("v1", "ServiceAccount", "serviceaccounts"),
    ("rbac.authorization.k8s.io/v1", "RoleBinding", "rolebindings"),
    ("rbac.authorization.k8s.io/v1", "Role", "roles"),
    ("rbac.authorization.k8s.io/v1", "ClusterRoleBinding", "clusterrolebindings"),
    ("rbac.authorization.k8s.io/v1", "ClusterRole", "clusterroles"),
    ("flowcontrol.apiserver.k8s.io/v1", "FlowSchema", "flowschemas"),
    ("scheduling.k8s.io/v1", "PriorityClass", "priorityclasses"),
    ("admissionregistration.k8s.io/v1", "MutatingAdmissionPolicyBinding", "mutatingadmissionpolicybindings"),
    ("admissionregistration.k8s.io/v1", "MutatingAdmissionPolicy", "mutatingadmissionpolicies"),
    ("admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicyBinding", "validatingadmissionpolicybindings"),
    ("admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicy", "validatingadmissionpolicies"),
    ("resource.k8s.io/v1", "ResourceClaimTemplate", "resourceclaimtemplates"),
    ("apiextensions.k8s.io/v1", DEFINITION, "customresourcedefinitions"),
    ("v1", "Namespace", "namespaces"),
)
"""The kinds of `dra install` and of the kustomizations, and the operator's templates, in the order of deletion."""
FRACTIONS = "fractions"
"""The word for the admission policies of GPU fractions after `dra install --without`."""


def owner_of(group: str) -> str:
    """Return the other program that defines the kinds of an API group, empty for our own group."""
    return next((name for name, groups in OTHER_OWNERS.items() if group in groups), "")


def other_owner(definition: Json) -> str:
    """Return the other program whose version of a CRD is installed, empty if it is that of any release of ours.

    One that was applied over ours may have kept our label, so it also counts who has written the schema.
    """
    metadata = definition["metadata"]
    is_overwritten = any(
        "f:versions" in fields.get("f:spec", ())
        and f"f:{GENERATED}" in fields.get("f:metadata", {}).get("f:annotations", ())
        for fields in (one.get("fieldsV1") or {} for one in metadata.get("managedFields") or ())
    )
    is_ours = (metadata.get("labels") or {}).get(PART_OF) == PROJECT and not is_overwritten
    return "" if is_ours else owner_of(definition["spec"]["group"])


def is_role_for_users(value: Json) -> bool:
    """Whether an object is a ClusterRole that adds to the built-in `view` or `edit`."""
    labels = value["metadata"].get("labels") or ()
    return any(key.startswith("rbac.authorization.k8s.io/aggregate-to-") for key in labels)


def crd_files(without: frozenset[str] = frozenset()) -> list[Path]:
    """Return the files of the CRDs, except those of the named other owners."""
    return [path for path in sorted(ROOT.glob("crds/*.yaml")) if owner_of(path.stem.partition("_")[0]) not in without]


def samples() -> dict[str, list[Path]]:
    """Return the files of each sample by its name: a file without its suffix, or a folder."""
    places = [EXAMPLE.parent, *ROOT.glob("manifests/samples/*"), *ROOT.glob("manifests/overlays/queues/*.yaml")]
    places.append(ROOT / "manifests/team-queue.yaml")
    found = {place.stem: sorted(place.glob("*.yaml")) if place.is_dir() else [place] for place in places}
    return {name: found[name] for name in sorted(found.keys() - {"kustomization"})}
