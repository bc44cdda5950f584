"""What python3-etcd (the v2 API) promises, one feature after another, against the server on 127.0.0.1:<first argument>.

Prints one line per feature and ends with 0, or with the traceback of the first that failed.
"""
import sys
import threading

import etcd
import etcd.auth
import etcd.lock

PATIENCE_SECONDS = 20


def write_read_delete(client):
    written = client.write("/nodes/n1", 1)
    assert written.newKey and written.action == "set", written
    assert client.read("/nodes/n1").value == "1"
    assert client.write("/nodes/n1", 2).newKey is False
    assert "/nodes/n1" in client and "/nodes/n2" not in client
    assert client.pop("/nodes/n1").value == "2"
    try:
        client.read("/nodes/n1")
        raise AssertionError("a deleted key was read")
    except etcd.EtcdKeyNotFound as missing:
        assert missing.payload["errorCode"] == 100, missing.payload


def directories(client):
    client.write("/dir", None, dir=True)
    for name in ("b", "a", "c/d"):
        client.write("/dir/" + name, name)
    children = client.read("/dir", sorted=True, recursive=True)
    assert [child.key for child in children.leaves] == ["/dir/a", "/dir/b", "/dir/c/d"], children
    try:
        client.delete("/dir", dir=True)
        raise AssertionError("a directory with children was deleted")
    except etcd.EtcdDirNotEmpty:
        pass
    client.delete("/dir", recursive=True)


def conditions(client):
    client.write("/cas", "1")
    client.write("/cas", "2", prevValue="1")
    client.test_and_set("/cas", "3", "2")
    try:
        client.test_and_set("/cas", "4", "2")
        raise AssertionError("a wrong value was swapped")
    except etcd.EtcdCompareFailed:
        pass
    try:
        client.write("/cas", "x", prevExist=False)
        raise AssertionError("an existing key was created")
    except etcd.EtcdAlreadyExist:
        pass
    found = client.get("/cas")
    found.value = "5"
    assert client.update(found).value == "5"


def time_to_live(client):
    client.write("/brief", "x", ttl=100)
    refreshed = client.refresh("/brief", 200)
    assert 190 < client.read("/brief").ttl <= 200, refreshed
    client.write("/briefer", "x", ttl=1)
    index = client.read("/briefer").modifiedIndex
    assert client.watch("/briefer", index=index + 1, timeout=PATIENCE_SECONDS).action == "expire"


def watches(client):
    seen = []
    start = client.write("/watched/first", "0").modifiedIndex

    def follow():
        for event in client.eternal_watch("/watched", index=start + 1, recursive=True):
            seen.append(event.value)
            if len(seen) == 5:
                return

    follower = threading.Thread(target=follow, daemon=True)
    follower.start()
    for i in range(5):
        client.write("/watched/%d" % i, i)
    follower.join(PATIENCE_SECONDS)
    assert seen == ["0", "1", "2", "3", "4"], seen


def locks(client):
    first, second = etcd.lock.Lock(client, "guard"), etcd.lock.Lock(client, "guard")
    assert first.acquire(blocking=False, lock_ttl=60)
    assert not second.acquire(blocking=False, lock_ttl=60)
    waiting = threading.Thread(target=lambda: second.acquire(lock_ttl=60, timeout=PATIENCE_SECONDS), daemon=True)
    waiting.start()
    first.release()
    waiting.join(PATIENCE_SECONDS)
    assert second.is_acquired and not first.is_acquired
    second.release()


def cluster(client):
    assert client.machines == ["http://127.0.0.1:%d" % client.port], client.machines
    (member,) = client.members.values()
    assert client.leader == member, client.leader
    assert client.stats["state"] == "StateLeader"
    assert client.leader_stats["followers"] == {}
    assert client.store_stats["setsSuccess"] > 0
    assert client.version[0] == "3", client.version


def authentication(client):
    role = etcd.auth.EtcdRole(client, "reader")
    role.grant("/open/*", "R")
    role.write()
    for name in ("root", "ann"):
        user = etcd.auth.EtcdUser(client, name)
        user.password = name + "pw"
        user.roles = ["reader"] if name == "ann" else ["root"]
        user.write()
    client.write("/open/key", "x")
    switch = etcd.auth.Auth(client)
    switch.active = True
    ann = etcd.Client(port=client.port, username="ann", password="annpw")
    assert ann.read("/open/key").value == "x"
    try:
        ann.write("/open/key", "y")
        raise AssertionError("written without the right to")
    except etcd.EtcdInsufficientPermissions:
        pass
    etcd.auth.Auth(etcd.Client(port=client.port, username="root", password="rootpw")).active = False


client = etcd.Client(port=int(sys.argv[1]), read_timeout=PATIENCE_SECONDS)
for feature in (write_read_delete, directories, conditions, time_to_live, watches, locks, cluster, authentication):
    feature(client)
    print(feature.__name__, flush=True)
print("done")
