"""The PyYAML loader of earlier releases, which programs may extend. Only the table of moved names leads here."""

import re

from yaml.constructor import ConstructorError
from yaml.nodes import MappingNode, ScalarNode

try:
    from yaml import CSafeLoader as FastestLoader
except ImportError:
    from yaml import SafeLoader as FastestLoader  # type: ignore[assignment]  # PyYAML built without libyaml

TEXT = "tag:yaml.org,2002:str"
MERGE = "tag:yaml.org,2002:merge"
UNKNOWN_TO_KUBERNETES = {f"tag:yaml.org,2002:{name}" for name in ("timestamp", "int", "float", "value")}
INTEGER = re.compile(r"[-+]?(?:0b[01]+|0x[0-9a-fA-F]+|0[0-7]+|0|[1-9][0-9_]*)$")
NUMBER = re.compile(r"[-+]?(?:\.[0-9]+|[0-9][0-9_]*\.[0-9_]*)(?:[eE][-+]?[0-9]+)?$|[-+]?\.inf$|\.nan$")


class ManifestLoader(FastestLoader):
    """PyYAML's safe loader with the rules that Kubernetes has."""

    def construct_mapping(self, node: MappingNode, deep: bool = False) -> dict[object, object]:  # noqa: FBT001, FBT002 - PyYAML's signature
        """Return the mapping with text keys. Raises `ConstructorError` where a key stands twice."""
        seen: set[str] = set()
        for key, _ in node.value:
            if not isinstance(key, ScalarNode) or key.tag == MERGE:
                continue
            key.tag = TEXT
            if key.value in seen:
                raise ConstructorError(None, None, f"expected each key once, found {key.value!r} again", key.start_mark)
            seen.add(key.value)
        return super().construct_mapping(node, deep=deep)


ManifestLoader.yaml_implicit_resolvers = {
    first: [(tag, pattern) for tag, pattern in resolvers if tag not in UNKNOWN_TO_KUBERNETES]
    for first, resolvers in ManifestLoader.yaml_implicit_resolvers.items()
}
# What Python has types of its own for, JSON and so Kubernetes has not: these tags change nothing about a value.
for tag, plain in (("set", "map"), ("omap", "seq"), ("pairs", "seq"), ("timestamp", "str")):
    construct = FastestLoader.yaml_constructors[f"tag:yaml.org,2002:{plain}"]
    ManifestLoader.add_constructor(f"tag:yaml.org,2002:{tag}", construct)
ManifestLoader.add_implicit_resolver("tag:yaml.org,2002:int", INTEGER, list("-+0123456789"))
ManifestLoader.add_implicit_resolver("tag:yaml.org,2002:float", NUMBER, list("-+.0123456789"))
