"""The whole operator under random faults, on a virtual clock. `tests/soak/README.md` describes it."""
