"""Which pods leave their GPUs idle, by dcgm-exporter's metrics in Prometheus: `idle_spells.read_use` is the way in."""
