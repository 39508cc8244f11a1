"""Emulates the operators of workloads that hold no whole pod template: Trainer, Argo, Spark, Knative and KServe."""
