"""Bytes as choices among CEL's functions and extreme arguments, so that every input gets past the type checker."""

from collections.abc import Iterator, Sequence

from kube_cel import types
from kube_cel.functions.signatures import Signature, signatures
from kube_cel.types import Kind

DEPTH = 3
TEXTS = (
    *(
        "",
        " ",
        "a",
        "a,b",
        "-1",
        "+1",
        "1_0",
        "1e400",
        "0x1",
        "nan",
        "\u0663",
        "\u0130",
        "\x00",
        "\U0001f600",
        "9" * 4_400,
    ),
    *(
        "%d",
        "%s",
        "%.400f",
        "%.99999999999e",
        "%x",
        "%b",
        "%o",
        "%",
        "%.",
        "%e %f",
        "(",
        "[z-a]",
        "a{1001}",
        "(a*)*b",
        "\\C",
    ),
    *("UTC", "+99:99", "-00:61", "1:", "Asia/Tokyo", "America", "../UTC", "9223372036854775807h", ".s", "1.5e3s"),
    *("0001-01-01T00:00:00+23:59", "9999-12-31T23:59:60Z", "2023-02-29T00:00:00Z", "0000-01-01", "v1", "1.0.0-0"),
    *("::ffff:1.2.3.4", "fe80::1%a", "1.2.3.04", "::/129", "1.2.3.4/0", "//[", "a://[::1]:\u00b2/%zz?%ff=;", "/%"),
)
VALUES = {
    types.BOOL.name: ("true", "false"),
    types.INT.name: ("0", "1", "(-1)", "2", "64", "9223372036854775807", "(-9223372036854775808)", "253402300799"),
    types.UINT.name: ("0u", "1u", "18446744073709551615u"),
    types.DOUBLE.name: (
        "0.0",
        "(-0.0)",
        "1.5",
        "1e308",
        "5e-324",
        "(0.0 / 0.0)",
        "(1.0 / 0.0)",
        "(-1.0 / 0.0)",
        "9.3e18",
    ),
    # Joined, so that what is checked as a literal also arrives when the expression runs.
    types.STRING.name: tuple(form.format(ascii(text)) for text in TEXTS for form in ("{}", "({} + '')")),
    types.BYTES.name: ("b''", "b'a'", "b'\\xff'", "b'\\xed\\xa0\\x80'"),
    types.DURATION.name: ("duration('0s')", "duration('-1ns')", "duration('2562047h')", "duration('-2562047h')"),
    types.TIMESTAMP.name: ("timestamp(0)", "timestamp('0001-01-01T00:00:00Z')", "timestamp('9999-12-31T23:59:59.9Z')"),
    types.QUANTITY.name: ("quantity('0')", "quantity('-1n')", "quantity('8Ei')", f"quantity('{'9' * 25}e99')"),
    types.VERSION.name: ("semver('1.0.0-a')", "semver('18446744073709551615.0.0')"),
    types.URL.name: ("url('/')", "url('a:b')", "url('https://u:p@[::1]:1/a%20b?c=%zz&c')"),
    types.IP.name: ("ip('0.0.0.0')", "ip('ff02::1')"),
    types.CIDR.name: ("cidr('1.2.3.4/0')", "cidr('::1/128')"),
    types.NAMED_FORMAT.name: tuple(
        f"{name}()" for name, forms in signatures().items() if name.startswith("format.") and not forms[0].arguments
    ),
}
SCALARS = tuple(map(Kind, VALUES))
ODD = ("null", "device", "device.attributes", "device.capacity['']", "int", "[]", "{}", "optional.none()", "[[1], []]")
CALLS = tuple(
    (name, form) for name, forms in signatures().items() for form in forms if name == "@in" or "@" not in name
)


class Choices:
    """Writes one expression. Where the bytes run out, the first choice is taken, which ends it."""

    def __init__(self, data: bytes) -> None:
        self._bytes: Iterator[int] = iter(data)

    def selector(self) -> str:
        value = self._call(*self._pick(CALLS), DEPTH)
        return self._pick(("dyn({0}) == dyn({0})", "'%s'.format([dyn({0})]) != ''", "dyn({0})")).format(value)

    def _pick[T](self, among: Sequence[T]) -> T:
        return among[(next(self._bytes, 0) + 256 * next(self._bytes, 0)) % len(among)]

    def _call(self, name: str, form: Signature, depth: int) -> str:
        bound = {one: self._pick((*SCALARS, types.ANY)) for one in form.parameters}
        arguments = [self._value(_filled(one, bound), depth - 1) for one in form.arguments]
        if form.is_method:
            return f"({arguments[0]}).{name}({', '.join(arguments[1:])})"
        if name == "@in" or "_" in name:
            return f"({name.replace('@in', '_ in _').replace('_', '({})').format(*arguments)})"
        return f"{name}({', '.join(arguments)})"

    def _value(self, kind: Kind, depth: int) -> str:
        way = self._pick(("plain", "plain", "plain", "call", "call", "dyn")) if depth > 0 else "plain"
        if way == "call" and (calls := [one for one in CALLS if one[1].result.name == kind.name]):
            return self._call(*self._pick(calls), depth)
        if way == "dyn" or kind == types.ANY:
            other = self._pick((*SCALARS, *(types.list_of(one) for one in SCALARS[:5]), *ODD))
            return f"dyn({other if isinstance(other, str) else self._value(other, depth - 1)})"
        if kind.name in VALUES:
            return self._pick(VALUES[kind.name])
        if kind.name == types.OPTIONAL:
            return f"optional.of({self._value(kind.parameters[0], depth - 1)})"
        entries = [
            ": ".join(self._value(one, depth - 1) for one in kind.parameters) for _ in range(self._pick((1, 2, 0)))
        ]
        return ("[{}]" if kind.name == types.LIST else "{{{}}}").format(", ".join(entries))


def _filled(kind: Kind, bound: dict[str, Kind]) -> Kind:
    return (
        bound[kind.name]
        if kind.is_parameter
        else Kind(kind.name, tuple(_filled(one, bound) for one in kind.parameters))
    )
