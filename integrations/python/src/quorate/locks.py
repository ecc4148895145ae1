"""Fair distributed locks and elections."""

import asyncio
import contextlib
import logging
import math
import time
from collections.abc import AsyncGenerator, AsyncIterator
from typing import Self

from ._calls import Calls
from ._json import decimal, encode, lease_ttl, millis
from ._keys import KeyMethods
from ._transport import Kind, Request
from ._values import optional_seconds, seconds
from .errors import (
    ConcernNotMetError,
    CursorExpiredError,
    DiskFullError,
    LockLostError,
    NotFoundError,
    Outcome,
    QuorateError,
    RolledBackError,
    UnavailableError,
)
from .leases import AsyncLease, LossCallback
from .models import Holder, KeyValue
from .transactions import Compare, Op
from .watch import AsyncWatch

_log = logging.getLogger("quorate")

# How long one request waits. This limits how long a frozen node can delay the next waiter.
_REQUEST_WAIT = 3.0


class AsyncLock:
    """A lock that is granted in the order of the requests. It is not reentrant.

    While the lock is held, a background task renews its lease and watches its key. The lock is
    reported lost if the key is removed, and by the local clock one grace period before the lease
    can expire. A holder can be paused at any time, so the protected resource must check
    `fencing_token`, or the protected transaction must include `guard`.

    `async with` acquires and releases the lock, and raises `LockLostError` at the end of the block
    if the lock was lost. One task at a time may acquire it.
    """

    def __init__(
        self,
        calls: Calls,
        name: str,
        ttl: float,
        grace_period: float | None,
        value: str | bytes,
        on_lost: LossCallback | None,
    ) -> None:
        ttl = lease_ttl(ttl)
        grace_period = ttl / 5 if grace_period is None else grace_period
        # A replaced primary does not know that its successor has granted a lock to the lease.
        self._calls = Calls(calls.transport, calls.timeout, "linearizable", "majority")
        self._keys = KeyMethods(self._calls)
        self._name = name
        self._key = f"{name}/.lock"
        self._ttl = ttl
        self._grace_period = seconds("grace_period", grace_period, 0, ttl / 2)
        self._value = value
        self._on_lost = on_lost
        self._lease: AsyncLease | None = None
        self._token = 0
        self._busy = False

    @property
    def held(self) -> bool:
        """Whether the lock has been acquired, and has been neither released nor lost."""
        return self._lease is not None and self._lease.remaining > 0

    @property
    def fencing_token(self) -> int:
        """A number that is greater than the token of every earlier holder."""
        if not self._token:
            raise RuntimeError(f"lock {self._name} has not been acquired")
        return self._token

    @property
    def guard(self) -> Compare:
        """A transaction condition that holds only while this acquisition holds the lock."""
        return Compare.create_revision(self._key, self.fencing_token)

    async def acquire(self, wait: float | None = None) -> bool:
        """Waits for the lock, and returns whether it was acquired within `wait` seconds.

        Without a limit, it also waits through outages. With 0, it never joins the queue. If the
        call fails or is canceled, the caller leaves the queue.
        """
        if self._busy:
            raise RuntimeError(f"lock {self._name} is not reentrant; release it first")
        self._busy = True
        try:
            self._lease = await self._wait(math.inf if wait is None else seconds("wait", wait))
        finally:
            self._busy = self._lease is not None
        if self._lease is None:
            return False
        self._lease._on_lost = self._on_lost
        watcher = self._calls.transport.spawn(self._watch(self._lease, self._token))
        assert self._lease._renewer is not None
        self._lease._renewer.add_done_callback(lambda _: watcher.cancel())
        return True

    async def release(self) -> None:
        """Releases the lock if it was acquired. If this fails, the lock expires with its lease.

        The lock is kept until the writes that this client has already started have ended.
        """
        lease, self._lease = self._lease, None
        if lease is None:
            return
        self._busy = False
        try:
            await self._calls.transport.earlier_writes()
            held = lease.remaining > 0
        finally:
            lease._stop()
        try:
            if held:
                # Revoking the lease would be enough, but the next waiter would get the lock later.
                query = {"name": self._name, "lease_id": lease.id}
                await self._calls.send(
                    Request(Kind.WRITE, "DELETE", "/v1/lock", self._calls.timeout, query)
                )
        finally:
            await _abandon(lease)

    async def wait_lost(self, timeout: float | None = None) -> str | None:
        """Waits until the lock is lost, and returns the reason.

        Returns None if `timeout` seconds pass or the lock is released.
        """
        timeout = optional_seconds("timeout", timeout)
        return None if self._lease is None else await self._lease.wait_lost(timeout)

    async def holder(self) -> Holder | None:
        """Returns the current holder, or None if the lock is free."""
        return _holder(await self._keys.get(self._key))

    async def __aenter__(self) -> Self:
        await self.acquire()
        return self

    async def __aexit__(self, kind: object, *details: object) -> None:
        lease = self._lease
        lost = lease is not None and lease.lost
        await self.release()
        if lease is not None and (lost or lease._loss) and kind is None:
            reason = lease._loss or "the lease was not renewed in time"
            raise LockLostError(f"lost lock {self._name}: {reason}")

    async def _wait(self, timeout: float) -> AsyncLease | None:
        """Returns the lease that holds the lock, or None if the time has passed.

        Every acquisition has its own lease, which is revoked afterward. A request that reaches the
        cluster late therefore cannot take or release the lock unnoticed.
        """
        deadline = time.monotonic() + timeout
        lease = None
        started = False
        revoked = True
        try:
            while True:
                try:
                    if lease is None or lease.lost:
                        revoked &= await _abandon(lease)
                        lease = None
                        lease = await AsyncLease._grant(
                            self._calls, self._ttl, keep_alive=True, grace_period=self._grace_period
                        )
                        started = True
                    wait = max(0, min(_REQUEST_WAIT, deadline - time.monotonic()))
                    token = await self._request(lease, wait)
                    if token and not lease.lost:
                        self._token, holder, lease = token, lease, None
                        return holder
                    if time.monotonic() >= deadline:
                        return None
                except (
                    UnavailableError,
                    ConcernNotMetError,
                    NotFoundError,
                    DiskFullError,
                ) as error:
                    # A full disk rejects a new acquisition, but does not end one that has started.
                    rejected = isinstance(error, DiskFullError) and not started
                    if rejected or time.monotonic() >= deadline:
                        raise
                    _log.info("still trying to acquire lock %s: %s", self._name, error)
                    if lease is not None and isinstance(error, NotFoundError):
                        lease._lose("the lease has expired or was revoked")
                    await asyncio.sleep(0.05)
        except QuorateError as error:
            last, lease = lease, None
            revoked &= await _abandon(last)
            # An earlier request may have queued a lease, which keeps its place until it expires.
            if not revoked and error.outcome is Outcome.NOT_APPLIED:
                error.outcome = Outcome.UNKNOWN
            raise
        finally:
            await _abandon(lease)

    async def _request(self, lease: AsyncLease, wait: float) -> int:
        """Asks for the lock, and returns the fencing token, or 0 if another lease holds it."""
        body = {"lease_id": decimal("lease_id", lease.id), "wait_ms": millis(wait)}
        body |= encode("value", self._value)
        query = {"name": self._name}
        reply = await self._calls.send(
            Request(Kind.WRITE, "PUT", "/v1/lock", self._calls.timeout, query, body, wait=wait)
        )
        return int(reply["fencing_token"]) if reply["acquired"] else 0

    async def _watch(self, lease: AsyncLease, token: int) -> None:
        try:
            async with contextlib.aclosing(self._holders()) as holders:
                async for holder in holders:
                    if holder is None or holder.fencing_token != token:
                        return lease._lose("the cluster no longer records this holder")
        except QuorateError as error:
            lease._lose(f"the lock's key cannot be watched: {error}")

    async def _holders(self) -> AsyncGenerator[Holder | None, None]:
        """Yields the current holder and then every change, starting again after any gap."""
        while True:
            try:
                target = encode("key", self._key)
                async with AsyncWatch(self._calls, target, {"snapshot": True}) as watch:
                    holder = None
                    async for event in watch:
                        if event.type != "snapshot_complete":
                            holder = _holder(event.kv) if event.type == "put" else None
                        if event.type == "snapshot_complete" or not event.snapshot:
                            yield holder
                return
            except (RolledBackError, CursorExpiredError, UnavailableError, DiskFullError):
                await asyncio.sleep(0.05)


class AsyncElection(AsyncLock):
    """A leader election, which is a lock whose holder publishes a value such as its address.

    `async with` campaigns and resigns.
    """

    async def campaign(self, wait: float | None = None) -> bool:
        """Waits to become the leader, as `acquire` does."""
        return await self.acquire(wait)

    async def resign(self) -> None:
        """Gives up the leadership, as `release` does."""
        await self.release()

    async def leader(self) -> Holder | None:
        """Returns the current leader, or None if there is none."""
        return await self.holder()

    async def proclaim(self, value: str | bytes) -> None:
        """Replaces the leader's value without a new election.

        Raises:
            LockLostError: This candidate is not the leader.
        """
        lease = self._lease
        if lease is not None and self.held:
            put = Op.put(self._key, value, lease_id=lease.id)
            with contextlib.suppress(NotFoundError):
                if (await self._keys.transaction([self.guard], [put])).succeeded:
                    return
            lease._lose("the cluster no longer records this holder")
        raise LockLostError(f"this candidate is not the leader of {self._name}")

    async def observe(self) -> AsyncIterator[Holder | None]:
        """Yields the current leader, and then every change. None means that there is no leader."""
        async with contextlib.aclosing(self._holders()) as holders:
            async for holder in holders:
                yield holder


def _holder(kv: KeyValue | None) -> Holder | None:
    return None if kv is None or kv.lease_id is None else Holder(kv.value, kv.create_revision)


async def _abandon(lease: AsyncLease | None) -> bool:
    """Revokes a lease if possible. Returns False if it is left to expire instead."""
    if lease is not None:
        try:
            await lease._revoke_now()
        except QuorateError as error:
            _log.info("lease %d was not revoked and will expire: %s", lease.id, error)
            return False
    return True
