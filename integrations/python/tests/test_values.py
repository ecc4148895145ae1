"""Tests how arguments are converted, and on which thread."""

import array
import base64
import enum
import inspect
import json
import logging
import math
import queue
import struct
import subprocess
import sys
import threading
from collections import UserDict, UserList
from collections.abc import Callable, Iterator
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from typing import Any
from uuid import UUID

import httpx
import numpy
import pandas
import pytest

from quorate import Client, Compare, Document, Election, Lease, Op, Watch

ID = "12345678-1234-5678-1234-567812345678"
Color = enum.Enum("Color", ["RED"])
CYCLE: list[Any] = []
CYCLE.append(CYCLE)


class Recorder(httpx.MockTransport):
    """Answers every request with a response that fits all calls."""

    def __init__(self) -> None:
        super().__init__(self.answer)
        self.requests: list[httpx.Request] = []

    def answer(self, request: httpx.Request) -> httpx.Response:
        self.requests.append(request)
        numbers = dict.fromkeys(
            ["revision", "observed_revision", "version", "count", "deleted", "lease_id"], 1
        )
        lists = dict.fromkeys(["documents", "hits", "items", "results"], ())
        rest = {"token": "t", "name": "c", "succeeded": True, "ttl_ms": 9000, "remaining_ms": 9000}
        return httpx.Response(200, json={**numbers, **lists, **rest})

    @property
    def body(self) -> Any:
        return json.loads(self.requests[-1].content)


@pytest.fixture
def sent() -> Recorder:
    return Recorder()


@pytest.fixture
def client(sent: Recorder) -> Iterator[Client]:
    with Client(transport=sent) as connected:
        yield connected


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        (numpy.int64(2**62 + 1), 2**62 + 1),
        (numpy.float32(0.1), 0.1),
        (numpy.bool_(True), True),
        (numpy.array([[0.1], [2]], "f4"), [[0.1], [2.0]]),
        (numpy.array(["a"]), ["a"]),
        (numpy.array(7), 7),
        (numpy.datetime64("2024-02-29"), "2024-02-29"),
        (numpy.datetime64("2024-02-29T01:02:03.000000004"), "2024-02-29T01:02:03.000000004"),
        (numpy.datetime64("NaT", "s"), None),
        (pandas.Series([0.1], dtype="float32"), [0.1]),
        (pandas.Timestamp("2024-02-29T01:02:03.000000004+01:00"), "2024-02-29T00:02:03.000000004Z"),
        ([pandas.NA, pandas.NaT], [None, None]),
        (datetime(2024, 2, 29, 1), "2024-02-29T01:00:00.000000000"),
        (
            datetime(2024, 3, 1, 1, 0, 0, 5, timezone(timedelta(hours=2))),
            "2024-02-29T23:00:00.000005000Z",
        ),
        (date(987, 6, 5), "0987-06-05"),
        (UUID(ID), ID),
        (Decimal("19.990"), 19.99),
        (Decimal("9007199254740993.0"), 9007199254740993),
        (Color.RED, "RED"),
        ({"a": {(1,)}}, {"a": [[1]]}),
    ],
    ids=repr,
)
def test_converts_values(client: Client, sent: Recorder, value: Any, expected: Any) -> None:
    client.upsert("c", [Document("d", {"f": value})])
    found = [sent.body["documents"][0]["metadata"]]
    client.update_document("c", "d", set={"f": value})
    found.append(sent.body["set"])
    client.count("c", {"f": value})
    found.append(sent.body["filter"])
    client.transaction(then=[Op.update_documents("c", ["d"], set={"f": value})])
    found.append(sent.body["then"][0]["update_documents"]["set"])
    assert json.dumps(found) == json.dumps([{"f": expected}] * 4)


@pytest.mark.parametrize(
    "value",
    [
        b"bytes",
        1j,
        2**63,
        numpy.uint64(2**63),
        float("nan"),
        numpy.float32("inf"),
        Decimal("0.12345678901234567890"),
        Decimal("1e-999"),
        Decimal("NaN"),
        timedelta(1),
        numpy.timedelta64(1, "ns"),
        numpy.datetime64("12024-01-01"),
        {1: "a"},
        CYCLE,
    ],
    ids=repr,
)
def test_rejects_a_value_by_its_name(client: Client, sent: Recorder, value: Any) -> None:
    with pytest.raises((TypeError, ValueError), match=r'(?s)field "a\.b".*document "d"'):
        client.upsert("c", [Document("d", {"a": {"b": value}})])
    assert not sent.requests


@pytest.mark.parametrize(
    "vector",
    [
        [1, numpy.float32(2)],
        array.array("d", [1, 2]),
        numpy.array([1, 2], ">f8"),
        numpy.array([1, 2], "i1"),
        numpy.array([1, 2], object),
        numpy.array([[1, 0], [2, 0]], "f4")[:, 0],
        pandas.Series([1, 2], index=[5, 3]),
    ],
)
def test_sends_vectors_in_base64(client: Client, sent: Recorder, vector: Any) -> None:
    expected = base64.b64encode(struct.pack("<2f", 1, 2)).decode()
    client.upsert("c", [Document("d", {}, vector)])
    assert sent.body["documents"][0]["vector_base64"] == expected
    client.search("c", vector=vector)
    assert sent.body["vector_base64"] == expected


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda c: c.search("c", vector={1: 0.5, 2: 0.5}), "vector must be .* found dict"),
        (lambda c: c.search("c", numpy.ones(2)), "query must be .*vector=.* found ndarray"),
        (lambda c: c.upsert_all("c", pandas.DataFrame()), "found DataFrame; .* upsert_vectors"),
        (lambda c: c.upsert("c", [Document("d", {"f": numpy.nan})]), "NaN; .* upsert_vectors"),
        (lambda c: c.search("c", vector={1, 2}), "vector must be .* found set"),
        (lambda c: c.search("c", vector=b"ab"), "vector must be .* found bytes"),
        (lambda c: c.search("c", vector=["1"]), "vector must be .* str"),
        (lambda c: c.search("c", vector=[[1, 2]]), "vector must be .* list"),
        (lambda c: c.search("c", vector=[1e39]), "vector has .* 32-bit"),
        (lambda c: c.search("c", vector=numpy.ones(2, complex)), "vector must be .* complex"),
        (lambda c: c.search("c", vector=numpy.ones((1, 2))), r"\(dimension,\); found \(1, 2\)"),
        (lambda c: c.search("c", text="a", limit=object()), "limit must be an integer"),
        (lambda c: list(c.query("c", limit="5")), "limit must be an integer"),
        (lambda c: c.count("c", ["ab"]), "filter must be a mapping"),
        (lambda c: c.count(None), "collection must be a string"),
        (lambda c: c.put("k", "v", ttl=timedelta(1)), "ttl must be a number of seconds"),
        (lambda c: c.upsert("c", [{"id": "d"}]), "documents must be a Document; found dict"),
        (lambda c: c.get_document("c", 1.0), "document ID must be .* found float"),
        (lambda c: c.delete_documents("c", [True]), "document ID must be .* found bool"),
        (lambda c: c.delete_documents("c", b"ab"), "ids must be .* found bytes"),
        (lambda c: c.lock("l", grace_period=6), "grace_period must be from 0 to 5 seconds"),
        (lambda c: c.election("l", grace_period=-1), "grace_period must be"),
        (lambda c: c.lock("l", on_lost=httpx.AsyncClient.aclose), "on_lost must not be"),
    ],
)
def test_rejects_an_argument_by_its_name(
    client: Client, sent: Recorder, call: Callable[[Any], object], message: str
) -> None:
    with pytest.raises((TypeError, ValueError), match=message):
        call(client)
    assert not sent.requests


def numeric_parameters() -> Iterator[Any]:
    """Yields each parameter of the public API that is a number."""
    for owner in (Client, Compare, Op, Lease, Election, Watch):
        for method, function in inspect.getmembers(owner, inspect.isroutine):
            if method.startswith("_"):
                continue
            for name, parameter in inspect.signature(function).parameters.items():
                if parameter.annotation in (int, float, int | None, float | None):
                    yield pytest.param(owner, method, name, id=f"{owner.__name__}.{method}.{name}")


@pytest.mark.parametrize(("owner", "method", "name"), list(numeric_parameters()))
def test_rejects_extreme_numbers_before_sending(
    client: Client, sent: Recorder, owner: type, method: str, name: str
) -> None:
    targets = {
        Client: client,
        Lease: client.grant_lease(9, keep_alive=False),
        Election: client.election("e"),
        Watch: client.watch("k"),
    }
    sent.requests.clear()
    function = getattr(targets.get(owner, owner), method)
    valid = {"document": Document("d"), "ttl": 9}
    arguments = {
        each.name: valid.get(each.name, "a")
        for each in inspect.signature(function).parameters.values()
        if each.default is each.empty or each.name == "key"
    }
    extremes = [10**400, -(10**400), math.inf, math.nan, True, "1"]
    for value in extremes if name in ("min_score", "text_weight") else [*extremes, -1, 2**63]:
        with pytest.raises((TypeError, ValueError), match=f"^{name} must be "):
            if inspect.isgenerator(result := function(**arguments | {name: value})):
                next(result)
    assert not sent.requests


def test_does_not_send_an_access_token_as_a_consistency_token(client: Client) -> None:
    with pytest.raises(ValueError, match="token must be a consistency token"):
        client.with_options(token="qt_secret")


def test_converts_options(client: Any, sent: Recorder) -> None:
    client.search("c", text="a", limit=numpy.int64(3), exact=numpy.True_)
    assert sent.body["limit"] == 3 and sent.body["exact"] is True
    list(client.query("c", limit=numpy.int64(3)))
    assert sent.body["limit"] == 3
    version: Any = numpy.int64(3)
    client.transaction([Compare.version("k", version)])
    assert sent.body["compares"][0]["version"] == 3


@pytest.mark.parametrize("id", [7, numpy.int64(7), UUID(ID)])
def test_every_method_converts_an_id(client: Client, sent: Recorder, id: Any) -> None:
    client.upsert("c", [Document(id)])
    found = [sent.body["documents"][0]["id"], client.insert_text("c", "text", id=id).id]
    client.update_document("c", id)
    client.replace("c", Document(id), 1)
    found += [request.url.params["id"] for request in sent.requests[-2:]]
    client.get_document("c", id)
    found += sent.body["ids"]
    client.delete_documents("c", [id])
    found += sent.body["ids"]
    client.transaction(then=[Op.delete_documents("c", [id])])
    found += sent.body["then"][0]["delete_documents"]["ids"]
    assert found == [str(id)] * 7


def test_numpy_and_pandas_are_optional() -> None:
    program = """
import datetime, sys, quorate
quorate.Op.upsert_documents("c", [quorate.Document("d", {"f": datetime.date.today()}, [1])])
assert not {"numpy", "pandas"} & sys.modules.keys()
"""
    subprocess.run([sys.executable, "-c", program], check=True)


@pytest.mark.parametrize(
    "call",
    [
        lambda c, items, fields: c.get_many(items("k")),
        lambda c, items, fields: c.transaction(then=items(Op.get("k"))),
        lambda c, items, fields: c.create_collection("c", indexes=items("f")),
        lambda c, items, fields: c.alter_collection("c", add_indexes=items("f")),
        lambda c, items, fields: c.insert("c", items(Document("d"))),
        lambda c, items, fields: c.upsert("c", [Document("d", fields(), items(1))]),
        lambda c, items, fields: c.upsert_all("c", items(Document("d", {"f": items(fields())}))),
        lambda c, items, fields: c.upsert_all("c", [Document("d")], progress=lambda _: [*items()]),
        lambda c, items, fields: c.upsert_vectors("c", items("d"), items(items(1)), [fields()]),
        lambda c, items, fields: c.replace("c", Document("d", fields()), 1),
        lambda c, items, fields: c.insert_text("c", "text", metadata=fields()),
        lambda c, items, fields: c.get_documents("c", items("d")),
        lambda c, items, fields: c.get_all("c", items("d")),
        lambda c, items, fields: c.update_document("c", "d", set=fields(), unset=items("g")),
        lambda c, items, fields: c.delete_documents("c", items("d")),
        lambda c, items, fields: c.delete_all("c", items("d")),
        lambda c, items, fields: c.delete_where("c", fields()),
        lambda c, items, fields: c.count("c", fields()),
        lambda c, items, fields: list(c.query("c", fields())),
        lambda c, items, fields: c.search("c", vector=items(1), filter=fields()),
        lambda c, items, fields: c.configure_replication(fields()),
    ],
)
def test_user_code_runs_on_the_callers_thread(client: Client, call: Callable[..., object]) -> None:
    caller = threading.current_thread()
    uses = []

    def use_client() -> None:
        assert threading.current_thread() is caller
        uses.append(client.count("c"))

    class Items(UserList[object]):
        def __iter__(self) -> Iterator[object]:
            use_client()
            return iter(self.data)

    class Fields(UserDict[str, int]):
        def __getitem__(self, key: str) -> int:
            use_client()
            return self.data[key]

    call(client, lambda *items: Items(items), lambda: Fields(f=1))
    assert uses


@pytest.mark.parametrize("method", ["status", "close"])
def test_a_blocking_call_on_the_clients_own_thread_raises(sent: Recorder, method: str) -> None:
    errors = queue.Queue[str]()
    client = Client(transport=sent)

    def on_log(record: logging.LogRecord) -> bool:
        try:
            getattr(client, method)()
        except RuntimeError as error:
            errors.put(str(error))
        return False

    # The client logs the loss of a lease on its own thread.
    logging.getLogger("quorate").addFilter(on_log)
    try:
        client.grant_lease(9)
        threading.Thread(target=client.close, daemon=True).start()
        assert "own thread" in errors.get(timeout=5)
    finally:
        logging.getLogger("quorate").removeFilter(on_log)


def test_an_idempotency_key_may_be_a_uuid_and_is_checked_before_a_write() -> None:
    keys = []

    def answer(request: httpx.Request) -> httpx.Response:
        keys.append(request.headers["Idempotency-Key"])
        return httpx.Response(
            200, json={"revision": "1", "observed_revision": "1", "token": "t", "version": 1}
        )

    with Client(transport=httpx.MockTransport(answer)) as client:
        client.with_options(idempotency_key=UUID(int=1)).put("k", "v")
        assert keys == [str(UUID(int=1))]
        invalid: list[Any] = [7, "", "\u00e9", "a\n", " a"]
        for key in invalid:
            with pytest.raises((TypeError, ValueError), match="idempotency_key"):
                client.with_options(idempotency_key=key)
