"""The Status objects with which the server refuses a request."""

from dra_kube.api import Json


class StatusError(Exception):
    """A refusal on its way to the client."""

    def __init__(self, code: int, reason: str, message: str, *causes: Json) -> None:
        super().__init__(message)
        self.code = code
        self.status: Json = {
            "apiVersion": "v1",
            "kind": "Status",
            "status": "Failure",
            "code": code,
            "reason": reason,
            "message": message,
            "details": {"causes": list(causes)} if causes else {},
        }


def success(code: int) -> Json:
    """Return the answer to a write that has no object to show."""
    return {"apiVersion": "v1", "kind": "Status", "metadata": {}, "status": "Success", "code": code}


def bad_request(message: str) -> StatusError:
    """Return a 400."""
    return StatusError(400, "BadRequest", message)


def not_found(plural: str, name: str) -> StatusError:
    """Return a 404."""
    return StatusError(404, "NotFound", f'{plural} "{name}" not found')


def conflict(message: str) -> StatusError:
    """Return a 409."""
    return StatusError(409, "Conflict", f"Operation cannot be fulfilled: {message}")


def expired(version: int) -> StatusError:
    """Return a 410."""
    return StatusError(410, "Expired", f"too old resource version: {version}")


def invalid(field: str, why: str) -> StatusError:
    """Return a 422."""
    return StatusError(422, "Invalid", f"the object is invalid: {field}: {why}", {"field": field, "message": why})
