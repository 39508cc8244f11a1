"""What `dra doctor --pre` meets in a cluster that is to be upgraded."""


def namespace(name, own_queue=""):
    metadata = {"name": name, "labels": {"dra-scheduler.dev/queue": own_queue} if own_queue else {}}
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}


def scheduler(tag, **variables):
    env = [{"name": name, "value": value} for name, value in variables.items()]
    pod = {"containers": [{"name": "operator", "image": f"registry.example:5000/dra-scheduler:{tag}", "env": env}]}
    labels = {"app.kubernetes.io/part-of": "dra-scheduler"}
    metadata = {"name": "dra-scheduler", "namespace": "dra-scheduler-system", "labels": labels}
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec}
