"""Tokens of an `auth-provider`, of which kubectl still has one: `oidc`.

The official client would ask the issuer without verifying its certificate, unless the kubeconfig names an authority.
"""

import base64
import json
import os
from collections.abc import Callable, Mapping
from datetime import UTC, datetime

import requests

from dra_access.blocking import RouteAdapter
from dra_access.entries import AuthProvider, content_of
from dra_access.errors import NoAccessError
from dra_access.exec_plugins import Issued
from dra_access.proxies import proxy_for
from dra_access.tls import tls_context

EARLY_SECONDS = 10
REQUEST_SECONDS = 30


def provided(provider: AuthProvider, save: Callable[[dict[str, str]], None] | None, now: float) -> Issued:
    """Return the provider's token; one that has expired is renewed and saved. Raises `NoAccessError`."""
    config = {key: str(value) for key, value in provider.config.items()}
    if provider.name != "oidc":
        if config.get("access-token"):
            return Issued(token=config["access-token"])
        raise NoAccessError(f"the auth-provider {provider.name} is gone from kubectl: use the cloud's login plugin")
    issued = _issued(config.get("id-token", ""))
    if issued.token and now < issued.expires:
        return issued
    renewed = _renewed(config)
    try:
        # An issuer may take each refresh token only once.
        if save is not None:
            save(renewed)
    except OSError as error:
        raise NoAccessError(f"the renewed id-token cannot be saved in the kubeconfig: {error.strerror}") from None
    return _issued(renewed["id-token"])


def _issued(token: str) -> Issued:
    try:
        claims = json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))
        return Issued(token=token, expiration_timestamp=datetime.fromtimestamp(claims["exp"] - EARLY_SECONDS, UTC))
    except LookupError, TypeError, ValueError, OverflowError:
        return Issued(token=token)


def _renewed(config: Mapping[str, str]) -> dict[str, str]:
    issuer, refresh = config.get("idp-issuer-url", "").rstrip("/"), config.get("refresh-token")
    if not refresh or not issuer.startswith(("https://", "http://")):
        raise NoAccessError("the id-token has expired, and there is no refresh-token with its issuer: log in again")
    key = "idp-certificate-authority"
    tls = tls_context(content_of(key, config.get(key, ""), config.get(f"{key}-data", "")))
    form = {"grant_type": "refresh_token", "refresh_token": refresh}
    client = {"client_id": config.get("client-id", ""), "client_secret": config.get("client-secret", "")}
    try:
        with requests.Session() as session:
            session.trust_env = False
            session.adapters.clear()
            session.mount("http", RouteAdapter(tls, proxy_for(issuer, "", os.environ)))
            found = session.get(f"{issuer}/.well-known/openid-configuration", timeout=REQUEST_SECONDS).json()
            # As Go does: the client's secret in the header, and if that is refused in the form.
            login = (client["client_id"], client["client_secret"])
            answer = session.post(found["token_endpoint"], form, auth=login, timeout=REQUEST_SECONDS)
            if not answer.ok:
                answer = session.post(found["token_endpoint"], form | client, timeout=REQUEST_SECONDS)
            answer.raise_for_status()
            tokens = answer.json()
            return {"id-token": str(tokens["id_token"]), "refresh-token": str(tokens.get("refresh_token") or refresh)}
    except (OSError, LookupError, TypeError, ValueError) as error:
        raise NoAccessError(f"{issuer} did not renew the id-token ({error}): log in again") from None
