"""Files, folders and standard input."""

import gzip
from collections.abc import Callable
from pathlib import Path

import pytest

from dra_cases.command import dra
from dra_cli.manifests.load import load

Write = Callable[[str, str], str]
NODE = "apiVersion: v1\nkind: Node\nmetadata: {name: %s}\n"


def names(*paths: str) -> list[object]:
    loaded = load(paths)
    assert loaded.problems == ()
    return [manifest.raw["metadata"]["name"] for manifest in loaded.manifests]  # type: ignore[index]


def problems(*paths: str) -> list[str]:
    return [str(problem) for problem in load(paths).problems]


def test_a_folder_is_read_with_everything_below_it_in_order(write: Write) -> None:
    write("folder/b.yaml", NODE % "b")
    write("folder/a/z.yml", NODE % "z")
    write("folder/a.json", '{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "a"}}')
    write("folder/readme.txt", "not: read")
    write("folder/.hidden.yaml", NODE % "hidden")
    write("folder/.git/c.yaml", NODE % "hidden")
    assert names("folder") == ["a", "b", "z"]


def test_a_file_given_by_name_is_read_whatever_it_is_called(write: Write) -> None:
    assert names(write("cluster.dump", NODE % "a")) == ["a"]


def test_lists_of_any_kind_are_taken_apart(write: Write) -> None:
    write("list.yaml", "apiVersion: v1\nkind: List\nitems:\n- {apiVersion: v1, kind: Node, metadata: {name: a}}")
    write(
        "typed.yaml", "apiVersion: v1\nkind: NodeList\nmetadata: {resourceVersion: '1'}\nitems: [{metadata: {name: b}}]"
    )
    write(
        "nested.yaml",
        "kind: List\napiVersion: v1\nitems: [{kind: NodeList, apiVersion: v1, items: [{metadata: {name: c}}]}]",
    )
    write("empty.yaml", "apiVersion: v1\nkind: PodList\nitems: null")
    assert names("list.yaml", "typed.yaml", "nested.yaml", "empty.yaml") == ["a", "b", "c"]


def test_files_of_a_folder_that_nobody_meant_are_counted_only(write: Write) -> None:
    write("chart/values.yaml", "replicas: 3")
    write("chart/list.yaml", "- a\n- b")
    loaded = load(["chart"])
    assert (loaded.manifests, loaded.problems, loaded.others) == ((), (), 2)


def test_a_file_given_by_name_has_to_hold_objects(write: Write) -> None:
    assert problems(write("list.yaml", "- a\n- b")) == [
        "list.yaml: document 1: $: expected an object with apiVersion and kind, got list"
    ]


@pytest.mark.parametrize("path", ["empty.yaml", "folder"])
def test_a_path_that_holds_nothing_does_not_look_as_if_all_were_well(write: Write, path: str) -> None:
    write("empty.yaml", "# nothing\n")
    write("folder/readme.txt", "not: read")
    assert problems(path) == [f"{path}: expected at least one object, as YAML or JSON"]


def test_each_broken_file_is_one_line_and_stops_no_other(write: Write) -> None:
    write("broken.yaml", "a: 1\n---\nb: [\n")
    write("latin.yaml", "")
    Path("latin.yaml").write_bytes(b"name: caf\xe9")
    write("good.yaml", NODE % "a")
    write("items.yaml", "kind: List\napiVersion: v1\nitems: 7")
    loaded = load(["absent.yaml", "broken.yaml", "latin.yaml", "items.yaml", "good.yaml"])
    assert [str(problem) for problem in loaded.problems] == [
        "absent.yaml: expected a file that can be read: No such file or directory",
        (
            "broken.yaml: document 2: line 4, column 1: expected valid YAML: "
            "while parsing a flow node, did not find expected node content"
        ),
        "latin.yaml: file: line 1: expected text in UTF-8, got the byte 0xe9: save the file as UTF-8",
        "items.yaml: document 1, List: $.items: expected a list, got int",
    ]
    assert len(loaded.manifests) == 2


def test_a_bad_item_of_a_list_stops_no_other(write: Write) -> None:
    loaded = load([write("list.yaml", "kind: List\napiVersion: v1\nitems: [7, {kind: Node}]\n---\n8\n---\nkind: Node")])
    assert [str(problem) for problem in loaded.problems] == [
        "list.yaml: document 1, List, $.items[0]: $: expected an object with apiVersion and kind, got int",
        "list.yaml: document 2: $: expected an object with apiVersion and kind, got int",
    ]
    assert len(loaded.manifests) == 2


def test_a_file_that_begins_with_a_byte_order_mark_is_read(write: Write) -> None:
    write("bom.yaml", "")
    Path("bom.yaml").write_bytes(b"\xef\xbb\xbf" + (NODE % "a").encode())
    assert names("bom.yaml") == ["a"]


def test_a_file_named_gz_is_unpacked(tmp_path: Path) -> None:
    packed = gzip.compress((NODE % "a").encode())
    (file := tmp_path / "dump.yaml.gz").write_bytes(packed)
    assert names(str(file)) == ["a"]
    file.write_bytes(packed[:-9])
    assert "expected a file that can be read: Compressed file ended" in problems(str(file))[0]
    (file := tmp_path / "dump").write_bytes(packed)
    assert "got gzip: unpack it" in problems(str(file))[0]


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-le", "utf-32"])
def test_another_encoding_is_refused(tmp_path: Path, encoding: str) -> None:
    (file := tmp_path / "input").write_bytes((NODE % "a").encode(encoding))
    loaded = load([str(file)])
    assert (loaded.manifests, [one.file for one in loaded.problems]) == ((), [str(file)])


def test_a_key_that_is_there_twice_is_a_warning_with_its_place(write: Write) -> None:
    write("a.yaml", f"{NODE % 'a'}---\n{NODE % 'b, name: c'}")
    write(
        "b.json",
        '{"kind": "List", "items": [{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "", "name": "d"}}]}',
    )
    assert names("a.yaml", "b.json") == ["a", "c", "d"]
    simulated, checked = dra("simulate", "a.yaml", "b.json"), dra("check", "a.yaml", "b.json", "-o", "table")
    assert (simulated.code, checked.code, checked.err) == (0, 0, "")
    for place in ("a.yaml: document 2: line 7, column 21", "b.json: document 1: $.items[0].metadata"):
        assert f"warning: {place}: expected each key once, found 'name' again" in simulated.err
        assert f"warning: {place}: expected each key once" in checked.out


def test_a_helm_chart_is_not_read_and_what_stands_beside_it_is(write: Write) -> None:
    write("all/my chart/Chart.yaml", "name: c")
    write("all/my chart/templates/node.yaml", NODE % "'{{ .Values.name }}'")
    write("all/node.yaml", NODE % "a")
    (problem,) = problems("all")
    assert "`helm template 'all/my chart'`" in problem
    assert len(load(["all"]).manifests) == 1


@pytest.mark.parametrize(
    ("content", "path"),
    [
        ("resources: [node.yaml]\nimages: [{name: a, newTag: b}]\npatches: []", None),
        ("resources: [node.yaml]\nreplicas: [{name: a, count: 2}]", "$.replicas"),
        ("namespace: other", "$.namespace"),
        ("resources: [../base]", "$.resources"),
        ("resources: [example.com/remote]", "$.resources"),
    ],
)
def test_a_kustomization_that_changes_objects_is_not_passed_over(write: Write, content: str, path: str | None) -> None:
    write("base/node.yaml", NODE % "b")
    write("overlay/node.yaml", NODE % "a")
    file = write("overlay/kustomization.yaml", content)
    loaded = load(["overlay"])
    assert ([one.path for one in loaded.problems], len(loaded.manifests)) == (([path], 0) if path else ([], 1))
    assert "`kubectl kustomize overlay`" in problems(file)[0]


@pytest.mark.parametrize(
    ("api", "path"),
    [
        ("jobset.x-k8s.io/v1alpha2 Jobset", "$.kind"),
        ("scheduling.run.ai/v2 Qeuue", "$.kind"),
        ("resource.k8s.io/v1 ResourceClaimTemplates", "$.kind"),
        ("extensions/v1beta1 DaemonSet", "$.apiVersion"),
        ("scheduling.sigs.k8s.io/v1alpha1 PodGroup", None),
        ("batch.volcano.sh/v1alpha1 Job", None),
        ("karpenter.sh/v1alpha1 NodeOverlay", None),
        ("v1 \uff30\uff4f\uff44", "$.kind"),
        ("v1 Secret", None),
    ],
)
def test_a_slip_in_a_known_kind_is_an_error_and_another_kind_is_not(api: str, path: str | None) -> None:
    ended = dra("simulate", "-", text="apiVersion: {}\nkind: {}\nmetadata: {{name: a}}".format(*api.split()))
    assert (ended.code, path is None or f": {path}: " in ended.err) == (2 if path else 0, True)
