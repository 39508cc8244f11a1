"""The rules, one in each file, named as kube-scheduler's plugins where it has one."""
