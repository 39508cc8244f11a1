"""The search for victims, which preemption, reclaim and consolidation share. See docs/reference/job-rules.md."""
