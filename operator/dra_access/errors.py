"""Why a cluster cannot be reached."""


class NoAccessError(Exception):
    """There is no way to reach an API server; the text is one line, says what was looked for, and holds no secret."""

    def __init__(self, text: str = "") -> None:
        super().__init__(" ".join(text.split()))
