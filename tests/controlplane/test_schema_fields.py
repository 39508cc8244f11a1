"""The committed fields are those of the API servers that the tests build."""

import pytest

from dra_controlplane.schema_fields import TARGET, rendered


@pytest.mark.tools
def test_the_committed_fields_are_those_of_all_versions() -> None:
    assert TARGET.read_text() == rendered()
