"""Plays the operators of workloads that hold no whole pod template: Kubeflow Trainer, Argo, Knative and KServe."""
