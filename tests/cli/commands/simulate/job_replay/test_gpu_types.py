"""Jobs stay on the model that the table names."""

import json

import pytest

from dra_cases.command import as_list, dra
from dra_cases.replays import GPU, gpu_class, gpu_node, machine, node_pool, runs, table, team
from dra_cli.simulation.job_replay.gpu_models import is_model

pytestmark = pytest.mark.slow
WAYS = ("plugin", "label", "attribute")


def node(name, way, *models):
    made = gpu_node(name, len(models), "nvidia.com/gpu" if way == "plugin" else GPU)
    if way == "attribute":
        for device, model in zip(made[1]["spec"]["devices"], models, strict=True):
            device["attributes"] = {"productName": {"string": f"NVIDIA {model}"}}
    else:
        made[0]["metadata"]["labels"] = {"nvidia.com/gpu.product": f"NVIDIA-{models[0]}"}
    return made


def fleet(way):
    return [gpu_class(), *node("a", way, *["H100"] * 4), *node("b", way, "L4", "L4"), *node("c", way, "L4", "L4")]


def starts(run):
    return [job["start"] for job in run["jobs"].values()]


@pytest.fixture
def jobs(write):
    def written(*types, gpus=2):
        return write("jobs.csv", table(*(f"j{n},0,60,{gpus},{one}" for n, one in enumerate(types)), more="gpu_type"))

    return written


@pytest.mark.parametrize("way", WAYS)
def test_jobs_wait_for_their_model_and_only_more_of_that_helps(jobs, way):
    found = runs(jobs(*["h100"] * 3, "T4|L4", ""), fleet(way), "--compare=nodes=+1", "--compare=nodes=+1:H100")

    assert [starts(run) for run in found] == [[0, 0, 60, 0, 0], [0, 0, 60, 0, 0], [0] * 5]


@pytest.mark.parametrize("way", WAYS)
def test_pods_have_the_size_of_the_nodes_with_their_model(jobs, way):
    assert starts(*runs(jobs("l4", "l4", gpus=4), fleet(way))) == [0, 60]


@pytest.mark.parametrize("way", WAYS)
def test_the_baseline_honours_the_types_of_slurm(write, way):
    rows = (f"{number}|0|{start}|60|gres/gpu:h100=2,gres/gpu=2" for number, start in enumerate((0, 0, 60)))
    week = write("week.txt", "\n".join(("JobID|Submit|Start|ElapsedRaw|AllocTRES", *rows)))

    baseline = json.loads(dra("simulate", "-", "--jobs", week, text=as_list(fleet(way))).out)["baseline"]

    assert [job["start"] for job in baseline["kubeLike"]["jobs"]] == [0, 0, 60]


def test_the_limit_of_a_model_holds_with_the_scheduler_and_with_an_admission(jobs):
    queue, labels = team("default-queue", 8), {"nvidia.com/gpu.product": "NVIDIA-H100"}
    queue["spec"]["deviceResources"] = [{"name": "big", "nodeSelector": labels, "limit": 2}]

    found = runs(jobs("h100", "h100", "l4"), [*fleet("plugin"), queue], "--compare=admit-by-quota")

    assert [starts(run) for run in found] == [[0, 60, 0]] * 2


def test_the_models_of_one_node_are_told_apart(jobs):
    cluster = [gpu_class(), *node("a", "attribute", "L4", "H100", "L4", "H100")]

    assert starts(*runs(jobs("h100", "h100", "l4"), cluster)) == [0, 60, 0]


def test_a_type_chooses_between_a_device_plugin_and_dra(jobs):
    cluster = [gpu_class(), *node("a", "attribute", "H100", "H100"), *node("b", "plugin", "L4", "L4")]

    assert starts(*runs(jobs("h100", "h100", "l4"), cluster)) == [0, 60, 0]


def test_a_node_of_the_model_is_launched_although_others_are_idle_or_cheaper(jobs):
    dear = machine("dear", 4, 9)
    dear["spec"]["devices"]["groups"][0]["attributes"] = {"productName": {"string": "B200"}}

    (run,) = runs(jobs("b200"), [*fleet("attribute"), node_pool(), dear, machine("cheap", 2, 1)])

    assert (run["nodes"]["mostGPUs"], starts(run)[0] > 0) == (12, True)


def test_the_advice_for_an_unknown_type_and_for_added_nodes_works(jobs):
    file, cluster = jobs(*["hopper"] * 3), fleet("plugin")

    notes = dra("simulate", "-", "--jobs", file, "--compare=nodes=+1", text=as_list(cluster)).err
    found = runs(file, cluster, "--device-class=hopper=NVIDIA-H100", "--compare=nodes=+1:NVIDIA-H100")

    assert "name one of NVIDIA-H100, NVIDIA-L4 with --device-class hopper=MODEL" in notes
    assert "nodes=+1 adds nodes with NVIDIA-L4; for another model, write nodes=+1:NVIDIA-H100" in notes
    assert [starts(run) for run in found] == [[0, 0, 60], [0, 0, 0]]


@pytest.mark.parametrize(
    ("gpu_type", "model", "other"),
    [
        ("l4", "nvidia-l4", "NVIDIA L40S"),
        ("a100_80gb", "NVIDIA-A100-SXM4-80GB", "NVIDIA-A100-SXM4-40GB"),
        ("rtx3090", "GeForce RTX 3090", "GeForce RTX 3080"),
        ("a100", "A100", "A100-SXM4-40GB-MIG-1g.5gb"),
        ("a100_1g.5gb", "NVIDIA A100 1g.5gb", "NVIDIA A100"),
    ],
)
def test_a_type_matches_by_whole_words(gpu_type, model, other):
    assert (is_model(gpu_type, model), is_model(gpu_type, other)) == (True, False)


def test_nodes_that_a_flag_describes_need_no_files(jobs):
    flags = "--nodes=1:2xH100", "--nodes=2:4xL4", "--compare=nodes=+1:H100", "--compare=nodes=2:2xH100,cpu=8"

    found = json.loads(dra("simulate", "--jobs", jobs(*["h100"] * 3, "l4"), *flags).out)["runs"]

    assert [[job["start"] for job in run["jobs"]] for run in found] == [[0, 60, 120, 0], *[[0, 0, 60, 0]] * 2]


@pytest.mark.parametrize(("nodes", "said"), [("4", "4:8xH100"), ("4:H100", "8xH100"), ("4:8xL4,memory=9", "512Gi")])
def test_an_incomplete_description_of_nodes_gets_an_example(jobs, nodes, said):
    ended = dra("simulate", "--jobs", jobs(""), "--nodes", nodes)

    assert (ended.code, said in ended.err) == (2, True)


@pytest.mark.parametrize(
    ("flags", "start", "note"),
    [((), 600, "1 job without GPUs may fill"), (("--gpu-jobs-only",), 0, "left out: 1 job without GPUs")],
)
def test_jobs_without_gpus_are_noted_or_left_out(write, flags, start, note):
    file = write("jobs.csv", table("cfd,0,600,0,96", "train,1,60,4,8", more="cpu"))

    ended = dra("simulate", "--jobs", file, "--nodes=1:8xH100,cpu=96,memory=1Ti", *flags)

    assert json.loads(ended.out)["runs"][0]["jobs"][-1]["start"] == start
    assert note in ended.err
