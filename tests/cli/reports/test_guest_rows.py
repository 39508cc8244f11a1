"""Guests have a row wherever queues are listed, and so has a default queue that does not exist."""

import json
import re

import pytest

from dra_builders.gpu_worlds import GPU_NAME, gpu_manifests
from dra_cases.command import as_list, dra
from dra_cases.web_sites import site_of_objects
from dra_scheduling.wire import read

GUEST = {"by": "plugin", "metadata": {"annotations": {"dra-scheduler.dev/guest": "true"}}}
GUESTS = {"runs": {"gpus": 5, "runs": "n", **GUEST}, "waits": {"gpus": 4, **GUEST}}


def manifests(pods):
    world = {"pools": {}, "types": {}, "nodes": {"n": {"has": {GPU_NAME: 8}}}, "quotas": {"a": 6}, "pods": pods}
    return list(gpu_manifests(world))


def output(pods, *words):
    return dra(*words, "-f", "-", text=as_list(manifests(pods))).out


@pytest.mark.parametrize("command", ["queues", "simulate"])
def test_the_row_has_the_remainder_and_what_guests_hold_and_ask_for(command):
    text = " ".join(output(GUESTS, command, "-o", "wide").split())

    assert re.search(r"~guests gpu 2 - - - 5 9 (- )?default/waits", text), text
    assert "does not exist" not in text


def test_without_the_remainder_guests_are_unlimited():
    row = json.loads(output(GUESTS, "queues", "--quota-remainder=false", "-o", "json"))[-1]

    assert (row["name"], row["allocated"]["gpu"], row["deserved"]["gpu"]) == ("~guests", "5", "-1")


@pytest.mark.parametrize(
    ("pods", "names"),
    [({}, ["a"]), (GUESTS, ["a", "~guests"]), ({"p": {"gpus": 1, "by": "plugin"}}, ["a", "default-queue"])],
)
def test_there_is_a_row_only_for_those_who_have_pods(pods, names):
    rows = json.loads(output(pods, "queues", "-o", "json"))

    assert [(one["name"], one["problems"]) for one in rows] == [(name, []) for name in names]


@pytest.mark.parametrize("path", ["/", "/queues", "/queues/~~guests"])
def test_the_pages_have_the_row(path):
    html = site_of_objects(map(read, manifests(GUESTS))).get(path).html

    assert "5 gpu allocated; quota 2" in html
    assert "does not exist" not in html
