"""Kopf's own watch and login, where the answer to one request meets the 401 of another. An error ends the process."""

import asyncio
import logging
from contextlib import aclosing, asynccontextmanager, suppress

import kopf
import pytest
from aiohttp import web
from kopf._cogs.clients import api, auth, watching
from kopf._cogs.structs.credentials import Vault
from kopf._cogs.structs.references import Resource

from dra_operating.clock import ManualClock
from dra_operating.http import access_to, serving
from dra_operator.api.credentials import REFUSED_SECONDS
from dra_operator.watch.kopf_settings import tune

pytestmark = pytest.mark.slow

JSON = {"Content-Type": "application/json"}
LIST = b'{"items": [], "metadata": {"resourceVersion": "1"}}'
EVENT = b'{"type": "ADDED", "object": {"metadata": {"uid": "u", "resourceVersion": "2"}}}\n'
TURNS = range(-4, 3)
"""By so many turns of the event loop the answer comes after the 401, or after the session was closed."""


@asynccontextmanager
async def logged_in(answer, clock, tokens=lambda: "secret"):
    """Yield Kopf's settings, and the sessions that it has been given."""
    vault, settings, sessions = Vault(), kopf.OperatorSettings(), []
    settings.peering.clusterwide = True
    tune(settings)
    auth.vault_var.set(vault)

    async def log_in(access):
        while True:
            await vault.wait_for_emptiness()
            given = await access.log_in()
            sessions.extend([given.aiohttp_session] if given else [])
            await vault.populate({"login": given} if given else {})

    async with serving(answer) as url:
        task = asyncio.create_task(log_in(access_to(url, clock, tokens)))
        try:
            yield settings, sessions
        finally:
            task.cancel()
            for one in sessions:
                await one.close()


async def ask(settings):
    return await api.get("/other", settings=settings, logger=logging.getLogger(__name__))


async def first_event(settings):
    stream = watching.infinite_watch(settings=settings, resource=Resource("", "v1", "pods"), namespace=None)
    async with aclosing(stream):
        async for event in stream:
            if isinstance(event, dict):
                return event["type"]
    return None


async def pause(turns):
    for _ in range(turns):
        await asyncio.sleep(0)


@pytest.mark.parametrize("turns", TURNS)
@pytest.mark.parametrize("held", ["list", "watch"])
@pytest.mark.parametrize("upset", ["401", "closed"])
async def test_a_watch_goes_on_whenever_its_answer_arrives(upset, held, turns):
    both, is_over, seen = asyncio.Barrier(2), asyncio.Event(), set()

    async def answer(request):
        name = "other" if request.path == "/other" else "watch" if "watch" in request.query else "list"
        is_held = name in {held, "other"} - seen
        seen.add(name)
        if is_held:
            await both.wait()
            await pause(turns if name == held else -turns)
        if name == "other":
            if is_held and upset == "closed":
                await sessions[0].close()
            return web.json_response({}, status=401 if is_held else 200)
        response = web.StreamResponse(headers=JSON)
        with suppress(ConnectionError):
            await response.prepare(request)
            if is_held:
                await is_over.wait()
            await response.write(EVENT if name == "watch" else LIST)
        return response

    async with logged_in(answer, ManualClock()) as (settings, sessions):
        watch = asyncio.create_task(first_event(settings))
        await ask(settings)
        is_over.set()

        assert await watch == "ADDED"


async def test_a_new_token_is_used_without_closing_the_session_under_other_requests():
    async def answer(request):
        return web.json_response({}, status=200 if request.headers["Authorization"] == "Bearer new" else 401)

    tokens = iter(["old"])
    async with logged_in(answer, ManualClock(), lambda: next(tokens, "new")) as (settings, sessions):
        assert await ask(settings) == {}
        assert [one.closed for one in sessions] == [False]


async def test_kopf_gives_up_when_the_server_has_refused_for_too_long():
    clock, requests = ManualClock(), []

    async def answer(request):
        requests.append(request)
        clock.advance(REFUSED_SECONDS * 0.6)
        return web.json_response({}, status=401)

    async with logged_in(answer, clock) as (settings, _):
        with pytest.raises(kopf.LoginError):
            await ask(settings)
    assert len(requests) == 3
