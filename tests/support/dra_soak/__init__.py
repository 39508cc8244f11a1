"""The whole operator under random faults, on a virtual clock. `docs/develop/testing.md` describes it."""
