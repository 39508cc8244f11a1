"""`dra` for a shell, forked from a process that has imported it, because the imports are most of the cost of a command.

As a program, this is that process (`serve DESCRIPTOR`), or what the shell runs for `dra` (`ask ADDRESS WORD...`).
The latter starts without packages, so nothing else is imported at the top.
"""

import gc
import json
import os
import signal
import socket
import sys
import traceback
from importlib import import_module

STANDARD_STREAMS = (0, 1, 2)
PRELOADED = ("install", "uninstall", "doctor")


def ask(address: str, words: list[str]) -> int:
    """Has the command run with the streams, the variables and the folder of this process; its exit code."""
    with socket.socket(socket.AF_UNIX) as server:
        server.connect(address)
        socket.send_fds(server, [b"!"], STANDARD_STREAMS)
        server.sendall(json.dumps([words, dict(os.environ), os.getcwd()]).encode())  # noqa: PTH109  pathlib is slow to import
        server.shutdown(socket.SHUT_WR)
        return server.recv(1)[0]


def serve(listener: socket.socket) -> None:
    """Never returns."""
    gc.disable()
    commands = import_module("dra_cli.__main__").COMMANDS
    for name in PRELOADED:
        import_module(commands[name].partition(":")[0])
    gc.freeze()
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    server = os.getpid()
    while True:
        with listener.accept()[0] as client:
            if not os.fork():
                try:
                    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
                    import_module("dra_controlplane.guard").end_with(server)
                    client.sendall(bytes([_run(client)]))
                finally:
                    os._exit(0)


def _run(client: socket.socket) -> int:
    for stream, number in zip(socket.recv_fds(client, 1, len(STANDARD_STREAMS))[1], STANDARD_STREAMS, strict=True):
        os.dup2(stream, number)
    # Python's objects remember whether the former files could seek.
    sys.stdin, sys.stdout, sys.stderr = os.fdopen(0), os.fdopen(1, "w"), os.fdopen(2, "w", buffering=1)
    words, variables, folder = json.load(client.makefile())
    os.chdir(folder)
    os.environ.clear()
    os.environ.update(variables)
    try:
        return int(import_module("dra_cli.__main__").main(words))
    except SystemExit as end:
        return int(end.code or 0)
    except Exception:  # noqa: BLE001  as Python would end
        traceback.print_exc()
        return 1
    finally:
        sys.stdout.flush()
        sys.stderr.flush()


if __name__ == "__main__":
    if sys.argv[1] == "ask":
        sys.exit(ask(sys.argv[2], sys.argv[3:]))
    serve(socket.socket(fileno=int(sys.argv[2])))
