"""A real Prometheus that scrapes an exporter of ours, which writes the format of dcgm-exporter."""
