"""Kopf closes its session to log in anew, while other requests still wait for new credentials."""

import asyncio
import threading

import aiohttp
import pytest

from dra_access.connection import Connection
from dra_access.entries import ClusterEntry, Context, UserEntry
from dra_operator.api.sessions import new_session


class SlowConnection(Connection):
    def __init__(self):
        context = Context(cluster=ClusterEntry(server="https://127.0.0.1:1"), user=UserEntry(token="t"))  # noqa: S106
        super().__init__(context, lambda: context)
        self.asked, self.may_answer = threading.Event(), threading.Event()

    def at_hand(self):
        return None

    def credentials(self):
        self.asked.set()
        self.may_answer.wait()
        return super().credentials()


async def test_a_request_whose_session_is_closed_meanwhile_can_be_tried_again():
    connection = SlowConnection()
    session = new_session(connection, limit=0)
    request = asyncio.ensure_future(session.get(f"{connection.origin}/api"))
    await asyncio.to_thread(connection.asked.wait)
    await session.close()
    connection.may_answer.set()

    with pytest.raises(aiohttp.ClientConnectionError, match="session was closed"):
        await request
