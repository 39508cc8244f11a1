"""Owns the namespaces and cgroups of one node, and removes them when its standard input ends.

Usage: ``python -m dra_node.supervisor FOLDER API_PORT``. It prints the process id of the node's init process when the
node has booted. Standard input ends however the owner ends, so even `kill -9` of the owner leaves nothing behind: an
owner that wrote nothing before has died, and the folder of its control plane is removed, too.

Meanwhile it forwards port 443 of the node's network to kube-apiserver. That is the only way out of the node.
"""

import ctypes
import os
import shutil
import signal
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from threading import Thread

from dra_controlplane.process import guarded
from dra_node import machine, programs

FILES = Path(__file__).with_name("files")
SERVICE_ADDRESS = "10.0.0.1"
CLONE_NEWNET = 0x40000000


def main() -> None:
    """Runs a node's init process until standard input ends."""
    folder, api_port, cgroup = Path(sys.argv[1]), int(sys.argv[2]), machine.cgroup_of(os.getpid())
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    machine.remove_abandoned_cgroups()
    command = [*guarded(), "/usr/bin/env", *machine.UNSHARE, "/bin/sh", str(FILES / "boot.sh")]
    command += [str(folder), str(programs.folder())]
    is_orphan = False
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as unshare:
        try:
            machine.create_cgroup(cgroup)
            if unshare.stdout is not None and unshare.stdout.readline() and (init := machine.child_of(unshare.pid)):
                _start_forwarding(init, api_port)
                with suppress(BrokenPipeError):
                    print(init, flush=True)
                is_orphan = not sys.stdin.read(1)
        finally:
            # With the init process the kernel kills all others of the node; unshare ends after the last of them.
            with suppress(ProcessLookupError):
                os.kill(machine.child_of(unshare.pid) or unshare.pid, signal.SIGKILL)
            machine.remove_cgroup(cgroup)
    # kubelet may have created one more while it was being killed.
    machine.remove_cgroup(cgroup)
    if is_orphan:
        shutil.rmtree(folder.parent, ignore_errors=True)


def _start_forwarding(init: int, api_port: int) -> None:
    # A socket stays in the namespace in which it was made, so one short-lived thread enters the node's.
    with ThreadPoolExecutor(1) as inside:
        listener = inside.submit(_listen_inside, init).result()
    Thread(target=_accept, args=(listener, api_port), daemon=True).start()


def _listen_inside(init: int) -> socket.socket:
    with Path(f"/proc/{init}/ns/net").open() as namespace:
        if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "cannot enter the network of the node")
    return socket.create_server((SERVICE_ADDRESS, 443))


def _accept(listener: socket.socket, api_port: int) -> None:
    while True:
        Thread(target=_forward, args=(listener.accept()[0], api_port), daemon=True).start()


def _forward(client: socket.socket, api_port: int) -> None:
    with suppress(OSError), client, socket.create_connection(("127.0.0.1", api_port)) as server:
        requests = Thread(target=_copy, args=(client, server), daemon=True)
        requests.start()
        _copy(server, client)
        requests.join()


def _copy(source: socket.socket, target: socket.socket) -> None:
    with suppress(OSError):
        target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while data := source.recv(65_536):
            target.sendall(data)
    with suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


if __name__ == "__main__":
    main()
