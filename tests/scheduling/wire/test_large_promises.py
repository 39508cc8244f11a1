import json

import pytest

from dra_builders.large_promises import large_promise
from dra_scheduling.wire import read, write
from dra_scheduling.wire.guarded_fields import GUARD, GUARDED_ANNOTATION, PACKED


@pytest.mark.parametrize("victims", [3, 800, 1_000, 20_000])
@pytest.mark.parametrize("pruned", [(), ("promise",)], ids=["our CRD", "KAI's CRD"])
def test_a_promise_of_any_size_fits_into_an_object_and_is_read_whole(victims, pruned):
    request = large_promise(victims)
    stored = json.loads(json.dumps(write(request)))

    assert len(stored["metadata"].get("annotations", {}).get(GUARDED_ANNOTATION, "")) < 250 * 1024
    assert len(json.dumps(stored)) < 1.5 * 2**20
    stored["spec"] = {name: value for name, value in stored["spec"].items() if name not in pruned}
    assert read(stored) == request


@pytest.mark.parametrize("packed", ["not base64!", "bm90IHpsaWI=", 7])
def test_a_request_whose_packed_fields_are_damaged_binds_nothing(packed):
    stored = json.loads(json.dumps(write(large_promise(1_000))))
    del stored["spec"]["promise"]
    (guard,) = stored["spec"]["resourceClaimAllocations"]
    guard["allocation"]["devices"]["config"][0]["opaque"]["parameters"][PACKED] = packed

    assert [one.name for one in read(stored).spec.resource_claim_allocations] == [GUARD]
