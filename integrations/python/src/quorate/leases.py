"""Leases that are renewed in the background."""

import asyncio
import contextlib
import inspect
import logging
import time
from collections.abc import Callable
from dataclasses import replace
from typing import Self

from ._calls import Calls, later_step
from ._json import lease_ttl, millis
from ._transport import Kind, Request
from ._values import optional_seconds
from .errors import NotFoundError, QuorateError
from .models import LeaseInfo

_log = logging.getLogger("quorate")

LossCallback = Callable[[str], object]
"""A function that receives the reason why a lease or a lock was lost."""

# The part of the time to live that the client relies on. The rest allows for clock drift.
_TRUSTED = 0.9

# Limits the number of renewals that a lease with a long time to live has in progress.
_MAX_RENEWAL_TIME = 60

# The event loop keeps only weak references to tasks.
_callbacks: set[asyncio.Future[object]] = set()


class AsyncLease:
    """A lease. The keys that are attached to it are deleted when it expires or is revoked.

    Leaving an `async with` block revokes the lease.
    """

    def __init__(self, calls: Calls, info: LeaseInfo, sent: float, grace_period: float = 0) -> None:
        self._calls = replace(calls, idempotency_key=None)
        self._info = info
        # How long a renewal is relied on. The grace period comes on top of 1% for clock drift.
        self._validity = min(_TRUSTED * info.ttl, 0.99 * info.ttl - grace_period)
        self._deadline = sent + self._validity
        self._loss: str | None = None
        self._ended = asyncio.Event()
        self._on_lost: LossCallback | None = None
        self._renewer: asyncio.Task[None] | None = None

    @classmethod
    async def _grant(
        cls, calls: Calls, ttl: float, keep_alive: bool, grace_period: float = 0
    ) -> Self:
        sent = time.monotonic()
        info = await calls.write(
            LeaseInfo._from_json, "POST", "/v1/leases", body={"ttl_ms": millis(lease_ttl(ttl))}
        )
        lease = cls(calls, info, sent, grace_period)
        if lease.remaining < lease._validity / 2 or calls.idempotency_key is not None:
            # The grant was slow or may be a replay, so its time says little about the expiry.
            with later_step():
                await lease.renew()
        if keep_alive:
            lease._renewer = calls.transport.spawn(lease._keep_alive())
            lease._renewer.add_done_callback(lease._on_renewer_done)
        return lease

    @property
    def id(self) -> int:
        """The ID to pass to `put`."""
        return self._info.id

    @property
    def remaining(self) -> float:
        """The seconds for which the lease is certain not to expire, by the local clock."""
        return 0 if self._ended.is_set() else max(0, self._deadline - time.monotonic())

    @property
    def lost(self) -> bool:
        """Whether the lease may have ended although this object did not revoke it."""
        # After a pause of the process, the clock is ahead of the background task.
        return self._loss is not None or (not self._ended.is_set() and self.remaining == 0)

    async def wait_lost(self, timeout: float | None = None) -> str | None:
        """Waits until the renewals find that the lease is lost, and returns the reason.

        Returns None if `timeout` seconds pass or the lease is revoked through this object.
        """
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(optional_seconds("timeout", timeout)):
                await self._ended.wait()
        return self._loss

    async def renew(self) -> None:
        """Renews the lease once.

        Raises:
            NotFoundError: The lease has expired or was revoked.
        """
        deadline = await self._renew(self._renewal(self._calls.timeout))
        self._deadline = max(self._deadline, deadline)

    async def revoke(self) -> None:
        """Stops the renewals, and deletes the lease and its keys if it still exists.

        First waits for the writes that this client has already started.
        """
        try:
            await self._calls.transport.earlier_writes()
        finally:
            self._stop()
        await self._revoke_now()

    async def _revoke_now(self) -> None:
        self._stop()
        with contextlib.suppress(NotFoundError):
            await self._calls.write(dict, "DELETE", f"/v1/leases/{self.id}")

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.revoke()

    def _renewal(self, timeout: float, slow: bool = False) -> Request:
        path = f"/v1/leases/{self.id}/keep-alive"
        query = {"concern": self._calls.concern}
        return Request(Kind.WRITE, "POST", path, timeout, query, slow=slow)

    async def _renew(self, request: Request) -> float:
        """Sends a renewal, and returns the time until which it guarantees the lease."""
        sent = time.monotonic()
        await self._calls.send(request)
        return sent + self._validity

    async def _keep_alive(self) -> None:
        """Sends an overdue renewal to another node too, and counts every reply, however late."""
        ttl, transport = self._info.ttl, self._calls.transport
        overdue = min(ttl / 5, max(0.5, self._calls.timeout / 3))
        problem = ""
        renewals: set[asyncio.Task[None]] = set()

        async def renew(request: Request) -> None:
            nonlocal problem
            try:
                deadline = await self._renew(request)
            except NotFoundError:
                self._lose("the lease has expired or was revoked")
            except QuorateError as error:
                problem = f" ({error})"
            else:
                # A renewal that arrives late must not bring back a lease that counts as lost.
                if self.remaining > 0:
                    self._deadline, problem = max(self._deadline, deadline), ""

        try:
            while True:
                pause = min(0.05, self.remaining) if problem else 0
                await asyncio.sleep(max(pause, self.remaining - self._validity * 2 / 3))
                if self.remaining == 0:
                    break
                request = self._renewal(min(ttl, _MAX_RENEWAL_TIME), slow=True)
                renewals.add(task := transport.spawn(renew(request)))
                task.add_done_callback(renewals.discard)
                await asyncio.wait([task], timeout=min(overdue, self.remaining))
                if not task.done() and request.endpoint is not None:
                    problem = f" (the last renewal has not succeeded at {request.endpoint})"
                    await transport.avoid(request.endpoint, Kind.WRITE)
        finally:
            for task in renewals:
                task.cancel()
        self._lose(f"the lease was not renewed in time and may have expired{problem}")

    def _on_renewer_done(self, renewer: asyncio.Task[None]) -> None:
        closed = self._calls.transport.closed
        self._lose("the client was closed" if closed else "its event loop has ended")

    def _stop(self) -> None:
        self._ended.set()
        if self._renewer is not None and self._renewer is not asyncio.current_task():
            self._renewer.cancel()

    def _lose(self, reason: str) -> None:
        if self._ended.is_set():
            return
        self._loss = reason
        self._stop()
        _log.warning("lost lease %d: %s", self.id, reason)
        if self._on_lost is not None:
            asyncio.get_running_loop().call_soon(_notify, self._on_lost, reason)


def _notify(callback: LossCallback, reason: str) -> None:
    result = callback(reason)
    if inspect.isawaitable(result):
        task = asyncio.ensure_future(result)
        _callbacks.add(task)
        task.add_done_callback(_callbacks.discard)
