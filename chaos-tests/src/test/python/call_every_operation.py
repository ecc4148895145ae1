"""Calls every operation of a client that OpenAPI Generator has generated. See OpenApiClientIT.

The cluster has the primary n1, the replicas n2 and n3, and the mirror m1.
"""

import json
import re
import sys
import time
import typing
import urllib.request

client_directory, PRIMARY, REPOSITORY, backup_json = sys.argv[1:]
sys.path.insert(0, client_directory)

import openapi_client  # noqa: E402

CLIENT = openapi_client.ApiClient(openapi_client.Configuration(host=PRIMARY))
APIS = [openapi_client.V1Api(CLIENT), openapi_client.UnversionedApi(CLIENT)]
called = set()


def until(condition):
    deadline = time.monotonic() + 60
    while not (result := condition()):
        assert time.monotonic() < deadline, "the condition did not become true"
        time.sleep(0.1)
    return result


def call(operation, *path, body=None, refused=None, apis=APIS, **query):
    """Calls an operation, which must succeed, or fail with the error code in `refused`."""
    name = re.sub(r"(?=[A-Z])", "_", operation).lower()
    method = next(getattr(api, name) for api in apis if hasattr(api, name))
    if body is not None:
        parameter = name + "_request"
        query[parameter] = typing.get_type_hints(method)[parameter].from_dict(body)
    called.add(operation)

    def attempt():
        try:
            result = method(*path, **query)
        except openapi_client.ApiException as error:
            # The cluster is briefly unavailable after a promotion.
            if error.status == 503:
                return None
            assert json.loads(error.body)["code"] == refused, f"{operation}: {error.body}"
            return [None]
        assert refused is None and result is not None, f"{operation} returned {result}"
        return [result]

    return until(attempt)[0]


def keys():
    put = call("putKey", "a/b", body={"value": "1"}, idempotency_key="first", concern="all")
    assert call("getKey", "a/b", token=put.token).revision == put.revision
    call("putKeyByQuery", key="a/c", body={"value": "2", "ttl_ms": 600_000})
    assert call("getKeyByQuery", key="a/c").value == "2"
    assert len(call("listKeys", prefix="a/").items) == 2
    assert call("getUsage", prefix="a/").count == 2
    assert len(call("queryUsage", body={"prefix": "a/"}).prefixes) == 2
    assert call("getDiskUsage", "_local").total_bytes > 0
    assert call("compactDisk", "_local").total_bytes > 0
    assert len(call("batchGetKeys", body={"keys": ["a/b"]}).items) == 1
    compare = {"key": "a/b", "revision": put.revision}
    steps = [{"put": {"key": "a/d", "value": "3"}}, {"get": {"key": "a/c"}}]
    assert call("runTransaction", body={"compares": [compare], "then": steps}).succeeded
    nested = {"transaction": {"then": [{"get_range": {"prefix": "a/"}}]}}
    outer = call("runTransaction", body={"then": [nested]})
    assert outer.results[0].transaction.results[0].get_range.count == 3
    assert call("deleteKey", "a/b").deleted
    assert call("deleteKeyByQuery", key="a/c").deleted
    assert call("deleteKeys", prefix="a/").deleted == 1


def leases_and_locks():
    lease = call("grantLease", body={"ttl_ms": 60_000}).lease_id
    call("keepLeaseAlive", lease)
    call("getLease", lease)
    call("listLeases")
    assert call("acquireLock", "job", body={"lease_id": lease}).acquired
    assert call("getLock", "job").holder.lease_id == lease
    assert call("listLocks").items[0].holder.lease_id == lease
    assert call("releaseLock", "job", lease_id=lease).released
    assert call("acquireLockByQuery", name="a//b", body={"lease_id": lease}).acquired
    assert call("getLockByQuery", name="a//b").holder.lease_id == lease
    assert call("releaseLockByQuery", name="a//b", lease_id=lease).released
    call("revokeLease", lease)


def documents():
    call("createCollection", "c", body={"dimension": 2, "text_fields": ["title"]})
    call("alterCollection", "c", body={"add_indexes": ["by.name"]})
    assert call("getCollection", "c").indexes == ["by.name"]
    assert len(call("listCollections").collections) == 1
    metadata = {"title": "raft", "by": {"name": "x"}}
    call("putDocument", "c", "a", body={"metadata": metadata, "vector": [1, 0]})
    call("putDocuments", "c", body={"documents": [{"id": "b", "vector": [0, 1]}]})
    assert call("getDocument", "c", "a").metadata == metadata
    call("updateDocument", "c", "a", body={"set": {"by.name": "y"}})
    call("updateDocuments", "c", body={"ids": ["a", "b"], "set": {"n": 1}})
    assert len(call("getDocuments", "c", body={"ids": ["a", "b"]}).documents) == 2
    assert call("queryDocuments", "c", body={"limit": 1}).next_page
    assert call("countDocuments", "c", body={"filter": {"by.name": "y"}}).count == 1
    assert call("searchDocuments", "c", body={"text": "raft", "vector": [1, 0]}).hits[0].highlights
    assert call("deleteDocument", "c", "a").deleted
    assert call("deleteDocuments", "c", body={"filter": {"n": 1}}).deleted == 1
    call("putDocumentByQuery", "c", id="a//b", body={"metadata": metadata})
    call("updateDocumentByQuery", "c", id="a//b", body={"set": {"n": 2}})
    assert call("getDocumentByQuery", "c", id="a//b").metadata["n"] == 2
    assert call("deleteDocumentByQuery", "c", id="a//b").deleted
    call("setAlias", "x", body={"collection": "c"})
    assert call("dropAlias", "x").previous == "c"
    call("dropCollection", "c")


def unversioned():
    for operation in (
        "livez readyz writable health status metrics replicationStatus replicationStats"
        " replicationReplicas adminReplicationStatus openapiJson leader primary"
    ).split():
        call(operation)
    address = "http://" + call("getNode", "n2").http
    replica = openapi_client.ApiClient(openapi_client.Configuration(host=address))
    assert call("replica", apis=[openapi_client.UnversionedApi(replica)], max_lag_ms=60_000).replica
    call("kvSet", body={"key": "k", "value": "v"})
    call("kvGet", "k")
    call("kvDel", "k")
    call("replicationConfigure", body={"role": "master"})
    call("replicationPromote", body={"node": "n2", "plan": True})
    call("replicationMode", body={"mode": "sync"})
    call("reload", refused="REFUSED")  # Only a file-based replica can reload.


def access_control():
    grants = [{"permission": "read", "key_prefix": "a/"}]
    call("createRole", body={"name": "r"})
    call("addGrants", "r", body={"grants": grants})
    call("createUser", body={"name": "u"})
    call("grantRole", "u", "r")
    call("setUserLimits", "u", body={"requests_per_second": 10})
    token = call("createToken", body={"user": "u", "ttl_ms": 60_000})
    assert call("getAccessPolicy").tokens[0].id == token.id
    call("whoAmI")
    call("revokeToken", token.id)
    call("revokeRole", "u", "r")
    call("removeGrants", "r", body={"grants": grants})
    call("deleteUser", "u")
    call("deleteRole", "r")
    call("setAccessControl", body={"enabled": False})


def await_healthy():
    until(lambda: call("getCluster").healthy)


def await_copy(node):
    until(lambda: call("getResync", node).state != "running")
    assert call("getResync", node).state == "done"


def maintenance():
    await_healthy()
    assert len(call("getReplication").replicas) == 2
    assert call("getNode", "m1").role == "mirror"
    call("promoteMirror", "m1", body={"dry_run": True})
    call("configureReplication", "n1", body={"role": "primary"})
    call("okToStop", "n2")
    assert "log.format" in [setting.key for setting in call("getDebugConfig").settings]
    call("setLogLevel", "n1", body={"level": "info"})
    assert call("getLogLevel", "n1").level == "info"
    assert call("getDebugLogs").events[0].node == "n1"
    assert "quorate-proposer" in call("getDebugThreads").threads
    assert call("getNode", "n2").id == "n2"
    until(lambda: any(sample.write_p99_ms for sample in call("getActivity").samples))
    assert call("getTop", sort="bytes").total.requests > 0
    assert call("listClients").clients
    call("listWatches", limit=5)
    assert call("listBackups").backups == []
    call("createBackup", body={"dry_run": True}, refused="REFUSED")  # There is no repository.
    call("startScrub", body={})
    until(lambda: call("getScrub").result == "match")
    call("startResync", "n3")
    await_copy("n3")
    await_healthy()


def restore():
    call("putKey", "late", body={"value": "rolled back"})
    backup = json.loads(backup_json)
    point = {"term": backup["term"], "index": backup["index"]}
    assert call("restoreCluster", body={**point, "dry_run": True}).kept_index == point["index"]
    call("discardBackup", "n1")
    for node in ("n1", "n2", "n3"):
        call("stageBackup", node, body={**point, "repository": REPOSITORY, "backup": backup["id"]})
        await_copy(node)
    assert call("restoreCluster", body={**point, "accept_loss": True}).done
    await_healthy()
    call("getKey", "late", refused="NOT_FOUND")
    rollback = until(lambda: call("listRollbacks", "n1").rollbacks)[0]
    values = {item.key: item.value for item in call("getRollback", "n1", rollback.name).items}
    assert values["late"] == "rolled back"


def leadership_and_membership():
    call("isolateLeader", body={"duration_ms": 1000}, refused="REFUSED")  # There is a primary.
    call("setReplicationMode", body={"mode": "semi-sync"})
    await_healthy()
    assert call("promoteReplica", body={"node": "n2"}).done
    await_healthy()
    call("setAutoFailover", body={"enabled": True})
    await_healthy()
    call("recoverCluster", body={"dry_run": True}, refused="REFUSED")  # There is a quorum.
    call("stepDown")
    call("transferLeadership", body={"node": "n1"})
    call("listElections", limit=5)
    call("drainNode", "n3")
    call("undrainNode", "n3")
    call("demoteNode", "n3", force=True)
    call("promoteNode", "n3")
    address = next(node.address for node in call("listNodes").nodes if node.id == "n3")
    call("addNode", body={"address": address})
    call("removeNode", "n3", force=True)


keys()
leases_and_locks()
documents()
unversioned()
access_control()
maintenance()
restore()
leadership_and_membership()

with urllib.request.urlopen(PRIMARY + "/openapi.json") as response:
    description = json.load(response)
operations = {
    operation["operationId"]
    for path in description["paths"].values()
    for operation in path.values()
    if "text/event-stream" not in json.dumps(operation["responses"])
}
assert called == operations, f"not called: {sorted(operations - called)}"
print(f"called all {len(operations)} operations")
