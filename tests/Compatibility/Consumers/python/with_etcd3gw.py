"""application.py with etcd3gw, OpenStack's client of the JSON gateway."""
import functools
import json

import application
import etcd3gw
from etcd3gw import watch

KEY = "/etcd3gw"


def report_end(read, response, callback):
    """etcd3gw tells nobody when its reader ends. A closed connection is expected, and a message that it cannot parse is fatal."""
    try:
        read(response, callback)
        callback(EOFError("the watch has ended"))
    except json.JSONDecodeError as error:
        callback(SystemExit(f"the watch has died, because a chunk is not one JSON message: {error}"))
    except Exception as error:
        callback(error)


class Session:
    def __init__(self, host, port, tls, login):
        self.client = etcd3gw.Etcd3Client(host, port, "https", api_path="/v3/", timeout=application.TIMEOUT, **tls)
        self.watcher = None
        # The library has no login of its own.
        if login:
            response = self.client.post(self.client.get_url("/auth/authenticate"), json={"name": login[0], "password": login[1]})
            self.client.session.headers["Authorization"] = response["token"]
        # A watch has no time-out, so it would wait for ever on a member that is silent.
        self.client.get(KEY)

    def grant(self):
        return self.client.lease(application.TTL).id

    def renew(self, lease):
        etcd3gw.Lease(lease, self.client).refresh()

    def put(self, value, lease):
        self.client.put(KEY, value, etcd3gw.Lease(lease))

    def watch(self, revision, deliver):
        def on_event(event):
            deliver((int(event["kv"]["mod_revision"]), event["kv"].get("version", 0)) if isinstance(event, dict) else event)

        self.watcher = watch.Watcher(self.client, KEY, on_event, start_revision=revision)

    def close(self):
        if self.watcher:
            self.watcher.stop()
        self.client.session.close()


watch._watch = functools.partial(report_end, watch._watch)
application.run(Session)
