"""Ray's dashboard, as far as KubeRay needs it for a RayJob and a RayService. KubeRay reaches it as its HTTP proxy."""

import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import urlsplit

import orjson

from dra_cluster.mirror import PODS
from dra_controlplane.client import ApiClient, Json
from dra_workloads.life import KINDS
from dra_workloads.replicas import RAY_CLUSTER, ready_replicas


@contextmanager
def ray_dashboard(api: ApiClient) -> Iterator[str]:
    """The URL of a server that answers for every Ray cluster."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            url = urlsplit(self.path)
            head, namespace, *_ = url.hostname.split(".")
            read = _applications if url.path.startswith("/api/serve/") else _job
            self.answer(read(api, namespace, head.removesuffix("-head-svc")))

        def do_PUT(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            self.answer({})

        def do_POST(self):
            self.answer({"stopped": True})

        def answer(self, body):
            self.send_response(HTTPStatus.OK)
            self.end_headers()
            self.wfile.write(orjson.dumps(body))

        def log_message(self, *_):
            pass

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, name="dashboard", daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def _job(api: ApiClient, namespace: str, name: str) -> Json:
    """A cluster's job has succeeded once its submitter has, whose Job has the name of the RayJob."""
    cluster = api.find(KINDS["RayCluster"], name, namespace=namespace)
    job = cluster and api.find(KINDS["Job"], cluster["metadata"]["ownerReferences"][0]["name"], namespace=namespace)
    return {"status": "SUCCEEDED" if job and job["status"].get("succeeded") else "RUNNING"}


def _applications(api: ApiClient, namespace: str, name: str) -> Json:
    """A cluster's application runs while its minimum of workers is ready. An upgrade waits for that."""
    cluster = api.find(KINDS["RayCluster"], name, namespace=namespace)
    pods = [pod for pod in api.items(PODS, namespace=namespace) if pod["metadata"]["labels"].get(RAY_CLUSTER) == name]
    runs = cluster and ready_replicas(pods) >= sum(one["minReplicas"] for one in cluster["spec"]["workerGroupSpecs"])
    return {"applications": {"model": {"status": "RUNNING" if runs else "DEPLOYING"}}}
