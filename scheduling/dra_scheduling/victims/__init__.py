"""The search for victims, which preemption, reclaim and consolidation share. See docs/use/preemption.md."""
