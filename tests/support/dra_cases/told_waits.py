"""What the operator would write on the pods that wait in a played world."""

from pathlib import Path

from dra_cases.command import as_list
from dra_cases.stuck_jobs import NOW, StuckJob
from dra_cases.victim_worlds import VictimWorld
from dra_cases.web_sites import site_of_files
from dra_reports.status.wait_messages import for_people
from dra_reports.status.wait_text import WaitText


def told_in(world: VictimWorld, seconds: float = 0.0, **more) -> dict[str, WaitText]:
    """Let time pass, and return by name the last text of each pod that got one."""
    told = (for_people(world.scheduler.cluster, one, **more) for one in world.run(seconds))
    return {one.pod.metadata.name: each.waits[one.pod.metadata.uid] for each in told for one in each.conditions}


def says(world: VictimWorld, seconds: float = 0.0, **more) -> dict[str, str]:
    """Return the messages of `told_in`."""
    return {name: one.message for name, one in told_in(world, seconds, **more).items()}


def in_a_file(stuck: StuckJob, folder: Path) -> tuple[str, ...]:
    """Write the manifests, and return the arguments with which `dra` reads them."""
    (path := folder / "cluster.json").write_text(as_list(stuck.objects))
    return "-f", str(path), "--now", NOW


def wait_of(stuck: StuckJob, folder: Path) -> WaitText:
    """Return the text of the Job's first pod."""
    world = VictimWorld(site_of_files(*in_a_file(stuck, folder)).snapshot.objects)
    return next(text for name, text in told_in(world).items() if name.startswith("job"))
