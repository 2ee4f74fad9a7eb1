import asyncio
import time

import pytest

from strongroom._errors import OptionsError, refusal
from strongroom._keeper import Grant, Keeper, Tasks


class VirtualLoop(asyncio.SelectorEventLoop):
    """Jumps to the next timer instead of waiting for it."""

    def __init__(self):
        super().__init__()
        self.now, select = 0.0, self._selector.select

        def jump(seconds):
            self.now += seconds or 0
            return select(0)

        self._selector.select = jump

    def time(self):
        return self.now


#: For the age of a grant of an hour: the TTL that the server stores, and the code of its error.
RENEWALS = {
    "the TTL is lowered": lambda age: (600, None),
    "the database is away": lambda age: (3600, "external_error" if age < 7200 else None),
    "a policy is mended": lambda age: (0, "permission_denied") if age < 2700 else (3600, None),
}


@pytest.mark.parametrize("event", RENEWALS)
def test_a_grant_is_renewed_while_there_is_no_successor(event, monkeypatch):
    loop, expiry, tasks = VirtualLoop(), 3600, Tasks()
    monkeypatch.setattr(time, "monotonic", loop.time)

    async def renew():
        nonlocal expiry
        ttl, code = RENEWALS[event](loop.now)
        expiry = loop.now + ttl if ttl else expiry
        if code:
            raise refusal(code, code)
        return ttl

    async def acquire():
        if loop.now:
            raise OptionsError("the secret ID is spent")
        return Grant("token", 3600, renew)

    async def check():
        await Keeper("token", tasks, acquire).replace(None)
        for _ in range(4 * 60):
            await asyncio.sleep(60)
            assert expiry > loop.now
        await tasks.cancel()

    with asyncio.Runner(loop_factory=lambda: loop) as runner:
        runner.run(check())
