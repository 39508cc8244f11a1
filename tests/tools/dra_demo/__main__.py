"""`make demo`: a control plane, the operator with its own rights, every kind of pod, a new node, and two queues.

It compiles Kubernetes only if `DRA_KUBERNETES` asks for that, and uses the server in memory if there is no other.
Where Prometheus is installed, an idle notebook gives way too. In a terminal it ends with the web view.

`KEEP=1` leaves it running. `EMPTY=1` leaves only a cluster with nodes and drivers, for the manual's steps. `JOBSET=1`
and `KUEUE=1` add these controllers. `NODE=real` runs the pods of the first half on real nodes.

In a kept demo, PodDisruptionBudgets get no status, and nodes that are not Ready no taint. To try a setting, `kill` the
first process of the printed stop line, which is the scheduler, and run `dra-operator` with the variable.
"""

import os
import shlex
import signal
import subprocess
import sys
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, suppress
from dataclasses import replace
from pathlib import Path
from types import FrameType

import yaml
from rich.console import Console

from dra_controlplane.build import DEFAULT_VERSION, build_programs, is_at_least, version_without_compiler
from dra_controlplane.client import ApiClient
from dra_controlplane.commands import WITH_POD_COLLECTOR
from dra_controlplane.errors import ControlPlaneError
from dra_controlplane.installation import (
    DEVELOPMENT,
    KWOK,
    KWOK_ACCOUNT,
    OPERATOR_NAMESPACE,
    SCHEDULER_ACCOUNT,
    apply_rights,
    await_crds,
    await_fraction_policies,
)
from dra_controlplane.server import ControlPlane
from dra_controlplane.server import Ending as PlaneEnding
from dra_demo import doctor, idle_notebook, kubelets, manual_nodes, real_nodes, reclaim, zones
from dra_demo.add_ons import ADD_ONS, AddOn
from dra_demo.memory_plane import memory_plane
from dra_demo.newnode import NewNode
from dra_demo.objects import as_kubectl_applies
from dra_demo.play import Play
from dra_demo.program import COMMAND, DRA, Ending, Operator, ProgramError, run_dra
from dra_demo.show import Screen
from dra_operator.roles.kwok.behaviour import RUNS_FOR

PROFILE = replace(
    WITH_POD_COLLECTOR, controllers=f"{WITH_POD_COLLECTOR.controllers},clusterrole-aggregation-controller"
)
"""Without that controller, the ClusterRoles `view`, `edit` and `admin` have no rules."""
INTERRUPTED = 130
# Nodes that are empty go sooner than people would have it in a cluster.
SETTINGS = {"DRA_DISRUPTION_INTERVAL_SECONDS": "1"}
PROVIDER_SETTINGS = {"DRA_ROLES": "kwok"}
PROGRAMS = ((SCHEDULER_ACCOUNT, SETTINGS), (KWOK_ACCOUNT, PROVIDER_SETTINGS))
LOOKS = (
    f"{DRA} ui    # opens the web view",
    "kubectl get pods -n demo -o wide",
    "kubectl get bindrequests -n demo",
    "kubectl get resourceclaims -n demo",
    "kubectl get resourceslices",
    "kubectl get pvc -n demo",
    "kubectl describe pod never-fits -n demo",
    f"{DRA} explain pod never-fits -n demo",
    f"{DRA} queues",
    "kubectl get nodepools,instancetypes",
    "kubectl apply --server-side --force-conflicts -f manifests/samples/new-node.yaml",
    "kubectl get nodeclaims --watch",
)
FINISH = f"kubectl annotate --overwrite pod NAME -n NAMESPACE {RUNS_FOR}=0s"
INSTALL = ("install", "--no-operator")
COMPILE = f"DRA_KUBERNETES={DEFAULT_VERSION} compiles that version"
FOR_A_REAL_SERVER = f"For a real one, put micromamba on PATH; or {COMPILE}."
IN_MEMORY = (
    "The operator is real, but the API server is the tests' own, in memory, with stand-ins for the controllers.\n"
    f"{FOR_A_REAL_SERVER}\n"
    "Left out: the operator's rights, admission policies, volumes, spreading over zones, and dra doctor."
)


def main() -> int:
    """Return 0 if everything that was shown is true, 1 if not or if something did not start, 130 after Ctrl-C."""
    # A terminal without these letters shows question marks instead of ending the demo; a pipe gets lines at once.
    for stream in (sys.stdout, sys.stderr):
        stream.reconfigure(errors="replace", line_buffering=True)  # type: ignore[union-attr]
    signal.signal(signal.SIGTERM, _interrupt)
    screen = Screen(Console())
    asked = {name for name in ("KEEP", "EMPTY", *ADD_ONS) if os.environ.get(name, "") not in {"", "0"}}
    keeps, is_real = "KEEP" in asked, os.environ.get("NODE") == "real"
    if is_real and (others := sorted(asked - {"KEEP"})):
        screen.say(f"✗ NODE=real does not go with {' or '.join(others)}: leave one out")
        return 1
    try:
        if is_real:
            return real_nodes.run(screen, keeps=keeps)
        return _run_as_asked(screen, asked)
    except (ControlPlaneError, ProgramError, TimeoutError) as error:
        screen.say(f"✗ {error}")
        return 1
    except KeyboardInterrupt:
        screen.say("interrupted; everything that was started has been stopped")
        return INTERRUPTED


def _run_as_asked(screen: Screen, asked: set[str]) -> int:
    version = version_without_compiler()
    if version is None and asked:
        screen.say(f"✗ {min(asked)}=1 does not work on the API server in memory. {FOR_A_REAL_SERVER}")
        return 1
    if version is None:
        return _run_in_memory(screen)
    os.environ["DRA_KUBERNETES"] = version
    build_programs()
    add_ons = [one for name, one in ADD_ONS.items() if name in asked]
    for one in add_ons:
        one.build(screen)
    return _leave_empty(screen, add_ons) if "EMPTY" in asked else _run(screen, add_ons, keeps="KEEP" in asked)


def _started_plane(stack: ExitStack, screen: Screen, *, keeps: bool) -> ControlPlane:
    plane = ControlPlane(ending=PlaneEnding.BY_HAND if keeps else PlaneEnding.WITH_OWNER, profile=PROFILE)
    stack.callback(plane.stop)
    with screen.working("starting etcd, kube-apiserver and kube-controller-manager"):
        plane.start()
    version = plane.client().request("GET", "/version")["gitVersion"]
    screen.say(f"  Kubernetes {version}, export KUBECONFIG={plane.kubeconfig}")
    if not is_at_least("1.36"):
        screen.say(f"  DRAExtendedResource is on. Fractions and opting in by label need a newer server: {COMPILE}.")
    return plane


def _leave_empty(screen: Screen, add_ons: Sequence[AddOn]) -> int:
    with ExitStack() as stack:
        plane = _started_plane(stack, screen, keeps=True)
        looks = _furnish(plane, screen, add_ons, keeps=True)
        screen.heading("The scheduler is not installed yet: go on with the README, or docs/start/tutorial.md")
        _say_how_to_look_around(screen, plane, (), ("dra doctor --pre", "dra devices", *looks), keeps=True)
        stack.pop_all()
    return 0


def _furnish(plane: ControlPlane, screen: Screen, add_ons: Sequence[AddOn], *, keeps: bool) -> list[str]:
    """Add what a user's own steps need, and return commands to try."""
    if keeps:
        screen.heading("Nodes for the examples of the manual")
        api = plane.client()
        for item in manual_nodes.cluster():
            api.apply(item)
        screen.table(("node", "driver", "what it has"), manual_nodes.DESCRIPTION)
        kubelets.start(plane)
    return [line for one in add_ons for line in one.start(plane, screen)]


def _run(screen: Screen, add_ons: Sequence[AddOn], *, keeps: bool) -> int:
    with ExitStack() as stack:
        plane = _started_plane(stack, screen, keeps=keeps)
        api = plane.client()
        _install(plane, screen)
        measuring = stack.enter_context(ExitStack())
        measured = idle_notebook.start_prometheus(measuring, plane.folder)
        operator = _program(plane, SCHEDULER_ACCOUNT, SETTINGS | measured, keeps=keeps)
        provider = _program(plane, KWOK_ACCOUNT, PROVIDER_SETTINGS, keeps=keeps)
        _start(stack, screen, operator, provider)
        play = Play(api, operator, screen)
        play.set_up()
        play.run()
        is_true = play.check(plane.client_for_service_account(OPERATOR_NAMESPACE, SCHEDULER_ACCOUNT))
        is_true = zones.run(api, operator, screen) and is_true
        is_true = NewNode(api, plane.kubeconfig, (operator, provider), screen).run() and is_true
        is_true = reclaim.run(api, operator, screen) and is_true
        is_true = (not measured or idle_notebook.run(api, operator, screen)) and is_true
        is_true = doctor.run(plane.kubeconfig, screen) and is_true
        if not is_true:
            screen.say(f"{operator.end_of_log()}\n{provider.end_of_log()}")
        looks = (*LOOKS, *_furnish(plane, screen, add_ons, keeps=keeps))
        if ADD_ONS["KUEUE"] in add_ons or (keeps and measured):
            # It would end by itself for Kueue's new CRDs, and no Deployment restarts it here. Prometheus is not kept.
            operator.stop()
            measuring.close()
            operator = stack.enter_context(_program(plane, SCHEDULER_ACCOUNT, SETTINGS, keeps=keeps))
            operator.wait_until_ready()
        screen.heading("To follow the manual on a cluster without this scheduler, pods and Queues: make demo EMPTY=1")
        if is_true and not keeps and _is_attended():
            kubelets.start(plane)
            screen.heading("To look around in another terminal:")
            for line in (_export(plane), *looks[1:]):
                screen.say(f"  {line}")
            return _show_web_view(plane.kubeconfig, screen)
        _say_how_to_look_around(screen, plane, (operator, provider), looks, keeps=keeps)
        if keeps:
            stack.pop_all()
    return 0 if is_true else 1


def _run_in_memory(screen: Screen) -> int:
    screen.heading(IN_MEMORY)
    with ExitStack() as stack:
        kubeconfig = stack.enter_context(memory_plane())
        screen.say(f"  For dra, export KUBECONFIG={kubeconfig}")
        api = ApiClient.from_kubeconfig(kubeconfig)
        measured = idle_notebook.start_prometheus(stack, kubeconfig.parent)
        operator, provider = (
            Operator(kubeconfig, kubeconfig.with_name(f"{name}.log"), Ending.WITH_OWNER, settings | measured)
            for name, settings in PROGRAMS
        )
        _start(stack, screen, operator, provider)
        play = Play(api, operator, screen)
        play.set_up()
        play.run()
        is_true = play.check(None)
        is_true = NewNode(api, kubeconfig, (operator, provider), screen).run() and is_true
        is_true = reclaim.run(api, operator, screen) and is_true
        if not ((not measured or idle_notebook.run(api, operator, screen)) and is_true):
            screen.say(f"{operator.end_of_log()}\n{provider.end_of_log()}")
            return 1
        screen.heading(IN_MEMORY)
        return _show_web_view(kubeconfig, screen) if _is_attended() else 0


def _start(stack: ExitStack, screen: Screen, *operators: Operator) -> None:
    for one in operators:
        stack.enter_context(one)
    with screen.working(f"starting {shlex.join(COMMAND)}, and once more as the provider of machines (kwok)"):
        for one in operators:
            one.wait_until_ready()
    stack.callback(screen.say, "  stopping …")


def _is_attended() -> bool:
    # Not the screen's word for it: FORCE_COLOR makes a terminal of a pipe, where nobody would press Ctrl-C.
    return os.isatty(0) and os.isatty(1)


def _show_web_view(kubeconfig: Path, screen: Screen) -> int:
    screen.heading("The live web view of this cluster, by dra ui. Ctrl-C stops everything.")
    with suppress(KeyboardInterrupt):
        return run_dra(kubeconfig, "ui", output=None).returncode
    return 0


def _export(plane: ControlPlane) -> str:
    return f'export KUBECONFIG={plane.kubeconfig} PATH="{DRA.parent}:$PATH"'


def _install(plane: ControlPlane, screen: Screen) -> None:
    api, command = plane.client(), shlex.join(("dra", *INSTALL))
    with screen.working(f"applying the rights of manifests/overlays/development and kwok, and what {command} prints"):
        apply_rights(api, DEVELOPMENT)
        apply_rights(api, KWOK)
        printed = run_dra(plane.kubeconfig, *INSTALL, output=subprocess.PIPE)
        if printed.returncode:
            message = f"{command} ended with {printed.returncode}"
            raise ProgramError(message)
        documents = filter(None, yaml.load_all(printed.stdout, yaml.CSafeLoader))
        applied = [api.apply(as_kubectl_applies(one)) for one in documents]
        await_crds(api)
        if is_at_least("1.36"):
            await_fraction_policies(api)
    policies = sorted({one["metadata"]["name"] for one in applied if one["kind"].endswith("AdmissionPolicy")})
    screen.say(f"  admission policies: {', '.join(policies)}")


def _program(plane: ControlPlane, account: str, settings: Mapping[str, str], *, keeps: bool) -> Operator:
    kubeconfig = plane.kubeconfig_for_service_account(OPERATOR_NAMESPACE, account)
    ending = Ending.BY_HAND if keeps else Ending.WITH_OWNER
    return Operator(kubeconfig, plane.folder / f"{account}.log", ending, settings)


def _say_how_to_look_around(
    screen: Screen, plane: ControlPlane, operators: tuple[Operator, ...], looks: Sequence[str], *, keeps: bool
) -> None:
    screen.heading(
        "To look around (export in each terminal):"
        if keeps
        else "To look around, leave it running with make demo KEEP=1, then:"
    )
    if keeps:
        screen.say(f"  {_export(plane)}")
    for line in looks:
        screen.say(f"  {line}")
    if keeps:
        if operators:
            screen.say(f"  tail -f {' '.join(str(operator.log) for operator in operators)}")
        screen.heading("The kubelets are simulated, so a pod runs until you delete it, or let it succeed:")
        screen.say(f"  {FINISH}")
        screen.heading("To stop it:")
        first = f"kill {' '.join(str(operator.pid) for operator in operators)}; " if operators else ""
        screen.say(f"  {first}{plane.stop_command}")


def _interrupt(_: int, __: FrameType | None) -> None:
    raise KeyboardInterrupt


if __name__ == "__main__":
    sys.exit(main())
