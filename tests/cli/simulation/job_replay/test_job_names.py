"""The names that a replay gives to jobs and pods are found again in any text."""

from dra_cli.simulation.job_replay.job_objects import NAMESPACE, around_names, job_name


def test_the_names_of_a_job_and_its_pods_are_cut_out_and_those_of_others_stay():
    text = f"PodGroup {NAMESPACE}/{job_name(1)} and pod {job_name(1)}-0-3 wait for {job_name(2)}"

    assert around_names(text, 1) == ("PodGroup ", " and pod ", f" wait for {job_name(2)}")
