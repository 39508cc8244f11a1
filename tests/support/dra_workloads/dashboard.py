"""Ray's dashboard, as far as KubeRay needs it to end a RayJob. KubeRay reaches it as its HTTP proxy."""

import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import urlsplit

import orjson

from dra_controlplane.client import ApiClient


@contextmanager
def ray_dashboard(api: ApiClient) -> Iterator[str]:
    """The URL of a server for which a Ray job has succeeded once a submitter in its namespace has."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            namespace = urlsplit(self.path).hostname.split(".")[1]
            is_done = any(job["status"].get("succeeded") for job in api.items("batch/v1/jobs", namespace=namespace))
            self.answer({"status": "SUCCEEDED" if is_done else "RUNNING"})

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
