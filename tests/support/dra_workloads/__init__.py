"""Workloads under their real controllers: JobSet, LeaderWorkerSet, KubeRay and the MPI operator."""
