# One day of GPU hours, as the scheduler stores them.
apiVersion: dra-scheduler.dev/v1alpha1
kind: DeviceUsage
metadata: {name: default}
status:
  since: "2026-03-01T00:00:00Z"
  until: "2026-03-02T00:00:00Z"
  entries:
    - {queue: speech, namespace: asr, resource: gpu, deviceSeconds: 691200, devices: 8}
    - {queue: vision, namespace: detection, resource: gpu, deviceSeconds: 144000}
    - {queue: vision, namespace: notebooks, resource: gpu, deviceSeconds: 45000, devices: 0.75}
---
apiVersion: dra-scheduler.dev/v1alpha1
kind: DailyUsage
metadata: {name: default.2026-03-01}
status:
  since: "2026-03-01T00:00:00Z"
  until: "2026-03-02T00:00:00Z"
  isSplit: true
  entries:
    - {queue: speech, namespace: asr, model: NVIDIA H200, deviceSeconds: 691200, devices: 8, borrowedSeconds: 172800, borrowedDevices: 2}
    - {queue: vision, namespace: detection, model: NVIDIA H200, deviceSeconds: 144000}
    - {queue: vision, namespace: notebooks, model: NVIDIA L4, deviceSeconds: 45000, devices: 0.75}
