"""Stands in for the chart's admission policy for fractions. The operator has to create the template that it names."""

from dra_histories.manifests import FRACTION


def with_fraction_claim(raw: dict) -> dict:
    if raw["kind"] != "Pod" or not (share := raw["metadata"].get("annotations", {}).get(FRACTION)):
        return raw
    (main,) = raw["spec"]["containers"]
    main = main | {"resources": main["resources"] | {"claims": [{"name": FRACTION}]}}
    entry = {"name": FRACTION, "resourceClaimTemplateName": f"{FRACTION}-{share}"}
    return raw | {"spec": raw["spec"] | {"containers": [main], "resourceClaims": [entry]}}
