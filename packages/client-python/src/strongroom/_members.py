"""The nodes that a client can call: those that it was given, and the members that it has learned.

A learned member gets a token only while it serves, and shows the ID of the cluster that listed it. `sys/health` needs
no token and has a digest of the list, so the audited list is read only when it has changed.
"""

import asyncio
import contextlib
import json
import math
import random
import time
from collections.abc import Callable, Generator
from typing import Any, Literal

from ._errors import StrongroomError
from ._keeper import Causes, Tasks, backoff, log, wait
from ._node import Node
from ._patience import LONGEST_SECONDS, while_alive
from ._settings import Settings, is_loopback
from .v1 import logical_pb2 as pb

Body = dict[str, Any]

PROBE_SECONDS = 2
#: A request that creates a credential leaves its node only after the probes have failed for this long.
DOUBT_SECONDS = 3 * PROBE_SECONDS
#: The pause between two of those probes.
_REPROBE_SECONDS = 0.5
#: In a longer time without a response, another server could have taken a member's address.
_PROOF_SECONDS = 10
_REFRESH_SECONDS = 60
#: The rounds that a client leaves out after each one while it only watches. One costs as much as many bookmarks.
_RESTS = 9


class Member(Node):
    def __init__(self, address: str, settings: Settings, *, given: bool = False) -> None:
        super().__init__(address, settings)
        self.given = given
        #: The seconds of a round trip. It is infinite until it is measured, and after a failure.
        self.distance = math.inf
        #: The time of its last sign that it serves this cluster.
        self.proven = -math.inf
        #: A learned member that has failed a probe gets no call until it passes one.
        self.aside = False
        #: Whether it has its random place among the others.
        self.placed = False
        #: The streams that are open or opening there. Each notices by itself if the node hangs.
        self.streams = 0
        self.probing: asyncio.Task[Body | None] | None = None
        self.rechecking: asyncio.Task[Body | None] | None = None
        self._causes = Causes()

    def trial(self) -> Member:
        """Returns the same member with a connection of its own."""
        trial = Member(self.address, self._settings, given=self.given)
        trial._causes = self._causes
        return trial

    @property
    def needs_proof(self) -> bool:
        return not self.given and time.monotonic() - self.proven > _PROOF_SECONDS

    @contextlib.contextmanager
    def streaming(self) -> Generator[None]:
        self.streams += 1
        try:
            yield
        finally:
            self.streams -= 1

    async def is_alive(self) -> bool:
        """Asks for a sign of life: the answer to a knock, or else a read of its health."""
        return await self.knock() or _serves(await self.read("sys/health", seconds=LONGEST_SECONDS) or {})

    async def recheck(self) -> Body | None:
        """Reads the health with more time than a probe has, and past the slow calls that may fill the connection."""
        with contextlib.closing(self.trial()) as trial:
            return await trial.read("sys/health", seconds=DOUBT_SECONDS)

    async def read(self, path: str, token: str = "", *, seconds: float = PROBE_SECONDS) -> Body | None:
        """Makes one attempt. Returns the body of the response, or None after a failure."""
        request = pb.ExecuteRequest(operation=pb.OPERATION_READ, path=path).SerializeToString()
        method, headers = "strongroom.v1.LogicalService/Execute", (("x-vault-token", token),)
        try:
            reply = await self.call(method, request, headers, seconds, batchable=False)
            body = json.loads(pb.ExecuteResponse.FromString(reply).body)
        except StrongroomError as error:
            # No call goes to such a member, so none would show the reason.
            if error.subcode == "untrusted" and not self.given:
                self._causes.warn(f"the member {self.address} is not used", error, code="discovery")
            return None
        except ValueError:
            return None
        self._causes.clear()
        return body if isinstance(body, dict) else None


class Members:
    def __init__(self, settings: Settings, tasks: Tasks) -> None:
        self._settings, self._tasks = settings, tasks
        #: Set after the first attempt to read the list.
        self.listed = asyncio.Event()
        #: Whether a call was made since the last measurement.
        self.called = False
        #: Whether a stream was opened. It stays true while that stream is between two nodes.
        self._watched = False
        self._rests = 0
        self._failed = asyncio.Event()
        self._cluster_id = self._digest = ""
        self._behind_proxy = False
        # A random order spreads clients over the nodes, and those of a failed node over the others.
        addresses = random.sample(settings.addresses, len(settings.addresses))
        self._arrange([Member(address, settings, given=True) for address in addresses])

    async def pick(self, *, given: bool = False) -> Member:
        """Returns the preferred node that may get a token."""
        while (node := (self.given if given else self.usable)[0]).needs_proof:
            await self.probe(node)
        return node

    async def pick_patiently(self) -> Member:
        """Works like `pick`, but waits for the proof of a node as long as that answers knocks."""
        self._watched = True
        while (node := self.usable[0]).needs_proof:
            health = None
            with node.streaming(), contextlib.suppress(TimeoutError):
                async with while_alive(PROBE_SECONDS, node.knock):
                    health = await node.read("sys/health", seconds=LONGEST_SECONDS)
            self._judge(node, health)
        return node

    def leave(self, node: Member, *, quietly: bool = False) -> None:
        """Prefers all other nodes to one that has failed. If it does so quietly, no round of the discovery starts.

        A client that rests then leaves out one more round, which could fall into the failover.
        """
        node.distance, node.proven = math.inf, -math.inf
        self._arrange(sorted(self._all, key=lambda each: each is node))
        self._rests = min(self._rests, 1 if quietly else 0)
        if not quietly:
            self._failed.set()

    async def probe(self, node: Member, *, routine: bool = False) -> Body | None:
        """Returns the node's health, or None if it does not respond. Sets a learned member aside unless it serves.

        A routine probe does not judge the silence of a node with a stream, which may only be busy.
        """
        if node.probing is None or node.probing.done():
            node.probing = self._tasks.start(self._probe(node, routine))
        return await _shared(node.probing)

    async def serves_now(self, node: Member) -> bool:
        """Asks twice, since the first probe may be a shared one whose time is almost over."""
        return _serves(await self.probe(node) or await self.probe(node) or {})

    async def serves_soon(self, node: Member) -> bool:
        """Asks until the node serves, or it is cancelled."""
        while True:
            health = await self.probe(node) or await self._recheck(node)
            if health is not None and _serves(health):
                return True
            await asyncio.sleep(_REPROBE_SECONDS)

    async def discover(self, token: Callable[[], str]) -> None:
        """Keeps the members current until it is cancelled."""
        await self._list(token)
        self.listed.set()
        rounds, settled = 0, False
        # The first round measures the distances, which a program that ends at once does not need.
        while not self._behind_proxy:
            self._failed.clear()
            # Failing calls cause a round in this time at most, so that clients add little to an overload.
            await asyncio.sleep(backoff(rounds + 6, 10))
            pause = _REFRESH_SECONDS if settled else backoff(rounds + 6, _REFRESH_SECONDS)
            rounds = 1 if rounds and not await wait(self._failed, pause) and settled else rounds + 1
            if settled and self._rests > 0 and self._only_watches():
                self._rests -= 1
                continue
            listing = await self._list(token)
            # Trials would add to the load of a node that is too busy to answer.
            is_busy = listing == "failed" and self._has_stream()
            settled = not is_busy and await self._measure() and listing == "complete"

    def close(self) -> None:
        for node in self._all:
            node.close()

    def _arrange(self, nodes: list[Member]) -> None:
        self._all = nodes
        #: The nodes for a call, and the given ones among them. The first is preferred, and neither list is ever empty.
        self.usable, self.given = [n for n in nodes if not n.aside], [n for n in nodes if n.given]

    def _has_stream(self) -> bool:
        return any(node.streams for node in self._all)

    def _only_watches(self) -> bool:
        """Returns whether the client watches, makes no calls, and depends on no learned member."""
        return not self.called and self._watched and len(self.given) == len(self._all)

    def _is_ours(self, health: Body | None) -> bool:
        return health is not None and _serves(health) and health.get("cluster_id") == self._cluster_id

    async def _probe(self, node: Member, routine: bool) -> Body | None:
        health = await node.read("sys/health")
        if health is not None or not routine or not node.streams:
            self._judge(node, health)
        return health

    async def _recheck(self, node: Member) -> Body | None:
        if node.is_closed:
            return None
        if node.rechecking is None or node.rechecking.done():
            node.rechecking = self._tasks.start(node.recheck())
        return await _shared(node.rechecking)

    def _judge(self, node: Member, health: Body | None) -> None:
        if self._is_ours(health):
            node.proven = time.monotonic()
        elif self._cluster_id:
            node.aside = not node.given
            self.leave(node)

    async def _list(self, token: Callable[[], str]) -> Literal["complete", "failed", "unserved"]:
        """Returns whether there is nothing more to learn, a node has not answered, or no node in use serves."""
        # A node with a stream needs no new connection. If it is slow, a fleet must not connect to the others as well.
        for node in sorted(self.usable, key=lambda each: -each.streams):
            health = await self.probe(node, routine=True)
            if health is None and node.streams:
                return "failed"
            if health is None or not _serves(health) or node.needs_proof:
                continue
            if (digest := health.get("members_digest", "")) == self._digest:
                return "complete"
            if not token() or (body := await node.read("sys/members", token())) is None:
                return "failed"
            self._digest = digest
            self._learn(body["data"]["cluster_id"], [each["grpc_address"].lower() for each in body["data"]["members"]])
            return "complete"
        return "unserved"

    def _learn(self, cluster_id: str, addresses: list[str]) -> None:
        settings = self._settings
        hosts = {address: address.rpartition(":")[0].strip("[]") for address in addresses if address}
        listed = {address for address, host in hosts.items() if not settings.insecure or is_loopback(host)}
        # A load balancer or a forwarded port must not be bypassed.
        self._behind_proxy = not self._cluster_id and listed.isdisjoint(settings.addresses)
        if self._behind_proxy:
            if len(addresses) > 1:
                log.warning(
                    "no members were learned: none of the given addresses (%s) is one that the members announce (%s). "
                    "Give one of those, or turn discovery off if this is a load balancer",
                    ", ".join(settings.addresses),
                    ", ".join(addresses),
                    extra={"code": "discovery"},
                )
            return
        kept = [n for n in self._all if n.given or (cluster_id == self._cluster_id and n.address in listed)]
        for node in set(self._all).difference(kept):
            node.close()
        self._cluster_id = cluster_id
        self._arrange(kept + [Member(address, settings) for address in listed - {node.address for node in kept}])

    async def _measure(self) -> bool:
        """Times the nodes that are new or have failed, and puts the nearest first. Returns whether all nodes serve."""
        if not self._cluster_id or len(self._all) == 1:
            return True
        self._rests = _RESTS
        # Each trial costs a handshake, and a client that only watches its given nodes would gain nothing.
        if self._only_watches():
            return True
        self.called = False
        # Connections of their own keep no idle socket at each node.
        trials = {node: node.trial() for node in self._all if node.distance == math.inf}
        try:
            # All handshakes end first, so that they delay no timed request.
            healths = await asyncio.gather(*(trial.read("sys/health") for trial in trials.values()))
            for (node, trial), health in zip(trials.items(), healths, strict=True):
                ours = self._is_ours(health)
                node.distance = min(await self._time(trial), await self._time(trial)) if ours else math.inf
                node.aside = not node.given and node.distance == math.inf
        finally:
            for trial in trials.values():
                trial.close()
        # Each client gives each member a random place once, so that equally near members share the clients.
        new = [node for node in self._all if not node.placed and node.distance < math.inf]
        order = [node for node in self._all if node not in new]
        for node in new:
            node.placed = True
            order.insert(random.randint(0, len(order)), node)
        near = min(node.distance for node in order) * 1.5 + 0.002
        self._arrange(sorted(order, key=lambda node: max(node.distance, near)))
        return all(node.distance < math.inf for node in order)

    async def _time(self, node: Member) -> float:
        start = time.monotonic()
        return time.monotonic() - start if self._is_ours(await node.read("sys/health")) else math.inf


async def _shared(reading: asyncio.Task[Body | None]) -> Body | None:
    """Waits for a read of the health, which goes on for the other calls if this one is cancelled."""
    await asyncio.wait([reading])
    return None if reading.cancelled() else reading.result()


def _serves(health: Body) -> bool:
    has_leader = health.get("ha_connection_healthy") is not False
    is_faulty = health.get("data_damaged") or health.get("audit_unavailable")
    return health.get("sealed") is False and has_leader and not is_faulty
