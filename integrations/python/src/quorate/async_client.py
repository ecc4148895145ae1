"""The asyncio client, which contains all logic. The blocking client runs it on a thread."""

import copy
import os
import ssl
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any, Self
from uuid import UUID

import httpx

from ._calls import Calls
from ._credentials import FilePath, load_tls, load_token
from ._documents import DocumentMethods
from ._json import decimal, encode
from ._keys import KeyMethods
from ._transport import Kind, Request, Transport, without_none
from ._values import integer, json_object
from .errors import NotFoundError
from .leases import AsyncLease, LossCallback
from .locks import AsyncElection, AsyncLock
from .models import LeaseInfo
from .watch import AsyncWatch


class AsyncClient(KeyMethods, DocumentMethods):
    """A client for asyncio programs. Any number of tasks and event loops may share it.

    A watch, a lease or a lock belongs to the event loop that started it, and ends with that loop.

    Every call retries on other endpoints until its timeout, and then raises a `QuorateError`. Each
    write has an idempotency key, so it is applied at most once. If a write fails, the error's
    `outcome` says whether it may have been applied. For a canceled write, see `QuorateError.find`.

    For HTTPS endpoints, the CA and the credentials default to the variables of the command line:
    QUORATE_CACERT, QUORATE_TOKEN_FILE, QUORATE_CLIENT_CERT and QUORATE_CLIENT_KEY. The files are
    checked before each request, so they can be replaced while the client runs.

    Args:
        endpoints: The HTTP addresses of one or more nodes, such as "https://db1:7402". With a
            token, list every node that can become the primary, because redirects to other
            addresses are not followed.
        token: An access token.
        token_file: A file that contains the token.
        ca_cert: A PEM file with the trusted CA certificates. The default is the system's.
        cert: A PEM file with a client certificate.
        key: A PEM file with the key of the client certificate.
        ssl_context: A complete TLS configuration, instead of `ca_cert`, `cert` and `key`.
        timeout: The time limit of a call in seconds, including its retries.
        consistency: The consistency level of reads: "linearizable" (default), "lease", "eventual",
            or a staleness bound such as "bounded:500ms".
        concern: The write concern, such as "majority" or "all". The default is the quorum of the
            cluster's replication mode.
        client_name: The name that `quorate top` shows. The default is "python-PID".
        transport: An httpx transport that replaces the network, for example in tests.
    """

    def __init__(
        self,
        endpoints: str | Sequence[str] = "http://127.0.0.1:7402",
        *,
        token: str | None = None,
        token_file: FilePath | None = None,
        ca_cert: FilePath | None = None,
        cert: FilePath | None = None,
        key: FilePath | None = None,
        ssl_context: ssl.SSLContext | None = None,
        timeout: float = 10,
        consistency: str | None = None,
        concern: str | None = None,
        client_name: str | None = None,
        transport: httpx.AsyncBaseTransport | None = None,
    ) -> None:
        if isinstance(endpoints, str):
            endpoints = [endpoint.strip() for endpoint in endpoints.split(",")]
        if all(endpoint.startswith("https://") for endpoint in endpoints):
            if ssl_context is None:
                ca_cert = ca_cert or os.environ.get("QUORATE_CACERT") or None
            if token is None and token_file is None and cert is None and ssl_context is None:
                token_file = os.environ.get("QUORATE_TOKEN_FILE") or None
                cert = os.environ.get("QUORATE_CLIENT_CERT") or None
                key = key or os.environ.get("QUORATE_CLIENT_KEY") or None
        tls = load_tls(ssl_context, ca_cert, cert, key)
        name = client_name or f"python-{os.getpid()}"
        connections = Transport(endpoints, load_token(token, token_file), tls, transport, name)
        super().__init__(Calls(connections, timeout, consistency, concern))

    def with_options(
        self,
        *,
        timeout: float | None = None,
        consistency: str | None = None,
        token: str | None = None,
        concern: str | None = None,
        idempotency_key: str | UUID | None = None,
    ) -> Self:
        """Returns a view with other options, which shares this client's connections.

        Args:
            timeout: The time limit of a call in seconds.
            consistency: The consistency level of reads.
            token: The consistency token of a write. Reads then see at least that write, without
                contacting the leader.
            concern: The write concern.
            idempotency_key: The key of one write, which can be repeated for an hour with the same
                arguments and is applied at most once.
        """
        if isinstance(idempotency_key, UUID):
            idempotency_key = str(idempotency_key)
        options = without_none(
            {"timeout": timeout, "concern": concern, "idempotency_key": idempotency_key}
        )
        if consistency is not None or token is not None:
            options |= {"consistency": consistency, "token": token}
        view = copy.copy(self)
        view._calls = replace(self._calls, **options)
        return view

    async def close(self) -> None:
        """Closes the connections and watches of this client and all of its views.

        Calls in progress raise `CallCanceledError`. Leases and locks are reported lost, and expire
        after their time to live.
        """
        await self._calls.transport.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()

    def watch(
        self,
        key: str | bytes | None = None,
        *,
        prefix: str | bytes | None = None,
        collection: str | None = None,
        cursor: str | None = None,
        snapshot: bool = False,
        start_revision: int | None = None,
        after: str | None = None,
        previous: bool = False,
    ) -> AsyncWatch:
        """Returns a watch on one key, on the keys with a prefix, or on a collection's documents.

        Args:
            key: The key to watch.
            prefix: The prefix to watch. An empty prefix matches every key.
            collection: The collection to watch.
            cursor: The cursor of an earlier event or watch, after which to resume. It overrides
                the next three arguments, of which at most one may be given.
            snapshot: Whether to report the existing data first.
            start_revision: Starts with the changes that have this revision or a higher one.
            after: The token of a write. The watch reports every later change.
            previous: Whether events include the previous record of their key. The cluster needs
                the setting `watch.previous_values`.
        """
        target = encode("key", key) | encode("prefix", prefix)
        target |= without_none({"collection": collection})
        if len(target) != 1:
            raise ValueError("specify exactly one of key, prefix and collection")
        revision = decimal("start_revision", start_revision, 1)
        start = without_none(
            {"snapshot": snapshot or None, "start_revision": revision, "after": after}
        )
        if len(start) > 1:
            raise ValueError("specify at most one of snapshot, start_revision and after")
        target["previous"] = previous or None
        return AsyncWatch(self._calls, target, start if cursor is None else {"cursor": cursor})

    async def grant_lease(
        self, ttl: float, *, keep_alive: bool = True, on_lost: LossCallback | None = None
    ) -> AsyncLease:
        """Grants a lease.

        Args:
            ttl: The time to live in seconds, from 1 second to 31 days.
            keep_alive: Whether to renew the lease in the background until it is revoked.
            on_lost: Called once if the renewals find that the lease has ended, or fail for so long
                that it may have. The asyncio client also accepts a coroutine function.
        """
        if on_lost is not None and not keep_alive:
            raise ValueError("on_lost requires keep_alive")
        lease = await AsyncLease._grant(self._calls, ttl, keep_alive)
        lease._on_lost = on_lost
        return lease

    async def get_lease(self, lease_id: int) -> LeaseInfo | None:
        """Returns the state of a lease without renewing it, or None if it does not exist."""
        try:
            return LeaseInfo._from_json(await self._calls.read(_lease_path(lease_id)))
        except NotFoundError:
            return None

    async def revoke_lease(self, lease_id: int) -> None:
        """Deletes a lease and its keys. Raises `NotFoundError` if it does not exist."""
        await self._calls.write(dict, "DELETE", _lease_path(lease_id))

    def lock(
        self,
        name: str,
        *,
        ttl: float = 10,
        grace_period: float | None = None,
        on_lost: LossCallback | None = None,
    ) -> AsyncLock:
        """Returns a lock that has not been acquired yet.

        Args:
            name: 1 to 1,024 bytes. The user needs read and write permission on the prefix `name/`.
            ttl: The seconds after which the lock is released if its holder stops responding.
            grace_period: If renewals fail, the lock counts as lost this many seconds before its
                lease can expire. At most half of `ttl`; the default is a fifth.
            on_lost: Called once if the lock is lost while it is held.
        """
        return AsyncLock(self._calls, name, ttl, grace_period, "", on_lost)

    def election(
        self,
        name: str,
        value: str | bytes = "",
        *,
        ttl: float = 10,
        grace_period: float | None = None,
        on_lost: LossCallback | None = None,
    ) -> AsyncElection:
        """Returns an election, in which this client publishes `value` if it wins. See `lock`."""
        return AsyncElection(self._calls, name, ttl, grace_period, value, on_lost)

    async def status(self) -> dict[str, Any]:
        """Returns the status of the cluster and its nodes, as `GET /v1/cluster` does."""
        return await self._report("/v1/cluster")

    async def get_replication_status(self) -> dict[str, Any]:
        """Returns the responding node's `role` ("master" or "replica") and replication status."""
        return await self._report("/replication/status")

    async def get_replication_stats(self) -> dict[str, Any]:
        """Returns the responding node's replication traffic, such as `bytes_sent`."""
        return await self._report("/replication/stats")

    async def list_replicas(self) -> dict[str, Any]:
        """Returns the `replicas`, each with its `status` and `lag_ms`, and their `count`."""
        return await self._report("/replication/replicas")

    async def configure_replication(self, settings: Mapping[str, Any]) -> dict[str, Any]:
        """Saves replication settings on the first endpoint. They take effect at its next start."""
        path, body = "/replication/configure", json_object("settings", settings)
        return await self._calls.send(
            Request(Kind.LOCAL_WRITE, "POST", path, self._calls.timeout, body=body)
        )

    async def _report(self, path: str) -> dict[str, Any]:
        return await self._calls.send(Request(Kind.READ, "GET", path, self._calls.timeout))


def _lease_path(lease_id: int) -> str:
    return f"/v1/leases/{integer('lease_id', lease_id, 1)}"
