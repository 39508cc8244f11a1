"""The syntax of label keys and values (k8s.io/apimachinery, `util/validation`)."""

import re

LONGEST_PREFIX = 253
_LABEL = "[a-z0-9]([-a-z0-9]*[a-z0-9])?"
DNS_SUBDOMAIN = re.compile(rf"{_LABEL}(\.{_LABEL})*")
NAME_PART = re.compile("[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?")


def is_label_key(text: str) -> bool:
    """Whether the text is a name with an optional DNS prefix."""
    prefix, slash, name = text.rpartition("/")
    is_prefix_valid = not slash or (len(prefix) <= LONGEST_PREFIX and DNS_SUBDOMAIN.fullmatch(prefix) is not None)
    return is_prefix_valid and NAME_PART.fullmatch(name) is not None


def is_label_value(text: str) -> bool:
    """Whether a label may have this value."""
    return not text or NAME_PART.fullmatch(text) is not None
