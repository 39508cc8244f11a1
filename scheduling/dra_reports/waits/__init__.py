"""Why a pod waits: the one place that decides it, and the words for each cause."""
