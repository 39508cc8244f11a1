"""Plans over candidates, written as short YAML: see `tests/scheduling/template_devices/README.md` for the words."""

from dra_builders.shorthand import (
    LABELS,
    Json,
    claim_of,
    classes_of,
    device_id,
    expressions,
    held_claims,
    ledger_of,
    slice_of,
)
from dra_scheduling.basics.features import Features
from dra_scheduling.basics.requirements import Requirement, Requirements
from dra_scheduling.devices import NodePlace, PoolIndex
from dra_scheduling.model.node_selectors import NodeSelectorRequirement
from dra_scheduling.template_devices import (
    Allotment,
    AttributeBindings,
    CandidateAnswer,
    DeviceHost,
    DeviceHostType,
    PodClaims,
    Published,
    Replanning,
    Scope,
    SearchBudget,
    TemplateAllocator,
    TemplateDevices,
)
from dra_scheduling.wire.objects import read_as


class Plan:
    """The world of a case, and the plan that is made in it."""

    def __init__(self, case: Json) -> None:
        self.features = Features.of(case.get("features", {}))
        self.classes = classes_of(case)
        self.claims = {key: claim_of(key, each) for key, each in case.get("claims", {"c": ["r"]}).items()}
        index = self.index = PoolIndex(self.features)
        for number, written in enumerate(case.get("slices", [])):
            index.apply(slice_of(number, written))
        ledger = self.ledger = ledger_of([*self.claims.values(), *held_claims(case.get("taken", []))])
        for pool in {device.pool_key for held in ledger.held.values() for device in held.everything}:
            index.teach(pool, ledger)
        initialized = case.get("initialized")
        self.types = {
            name: self.type_of(name, written, case.get("offerings", {}).get(name, []))
            for name, written in case.get("types", {"t": []}).items()
        }
        self.candidates = {
            name: self.candidate_of(name, written or {}) for name, written in case.get("candidates", {"nc": {}}).items()
        }
        self.allocator = TemplateAllocator(
            Published(index, None if initialized is None else frozenset(initialized)),
            ledger,
            bindings_of(case.get("bindings", [])),
            Replanning.of(case.get("deleting", []), self.claims.values()),
        )

    def type_of(self, name: str, templates: list[Json], offerings: list[Json]) -> DeviceHostType:
        slices = [slice_of(number, {"node": "all", "pool": "t", **each}) for number, each in enumerate(templates)]
        return DeviceHostType(
            name=name,
            devices=TemplateDevices(slices, self.features),
            offerings=tuple(requirements_of(each) for each in offerings),
        )

    def candidate_of(self, name: str, written: Json) -> DeviceHost:
        types = tuple(self.types[each] for each in written.get("types", self.types))
        if "labels" not in written:
            required = Requirements.of_new_node(*requirements_of(written.get("needs", {})))
            return DeviceHost.of_node_claim(name, required, types, written.get("node_pool", ""))
        place = NodePlace(name, {LABELS.get(key, key): value for key, value in written["labels"].items()})
        if written.get("setup"):
            return DeviceHost.of_node_being_set_up(place, types[0], written.get("node_pool", ""))
        return DeviceHost.of_node(place, types[0].name)

    def pod(self, *names: str) -> PodClaims:
        return PodClaims([self.claims[name] for name in names], self.classes, self.features)

    def ask(self, candidate: str, names: list[str], budget: SearchBudget | None = None) -> CandidateAnswer:
        return self.allocator.allocate(self.pod(*names), self.candidates[candidate], budget or SearchBudget())


def given(answer: Allotment) -> dict[str, list[str]]:
    """The devices of every type: `pool/device`, with `~` before those of a template."""
    return {
        one.name: [
            f"{'~' if use.is_template else ''}{use.device.pool}/{use.device.device}"
            for claim in one.claims
            for use in claim.uses
        ]
        for one in answer.served
    }


def needs_of(requirements: tuple[Requirement, ...]) -> dict[str, list[str]]:
    """Requirements as the cases write them; `!` marks a value that is excluded."""
    short = {name: key for key, name in LABELS.items()}
    return {
        short.get(wanted.key, wanted.key): [
            f"{'!' if wanted.excludes else ''}{value}" for value in sorted(wanted.values)
        ]
        for wanted in requirements
    }


def requirements_of(written: Json) -> tuple[Requirement, ...]:
    return tuple(Requirement.of(read_as(NodeSelectorRequirement, each)) for each in expressions(written))


def bindings_of(written: list[Json]) -> AttributeBindings:
    declared = {
        Scope(each["attribute"], each.get("node_pool", ""), each.get("type", "t")): [
            [device_id(text) for text in group] for group in each["groups"]
        ]
        for each in written
    }
    return AttributeBindings(declared)
