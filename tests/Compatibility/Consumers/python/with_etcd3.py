"""application.py with python3-etcd3, which uses gRPC's C library."""
import application
import etcd3

KEY = "/python-etcd3"


class Session:
    def __init__(self, host, port, tls, login):
        self.client = etcd3.client(host, port, timeout=application.TIMEOUT, **tls, **dict(zip(("user", "password"), login)))

    def grant(self):
        return self.client.lease(application.TTL).id

    def renew(self, lease):
        list(self.client.refresh_lease(lease))

    def put(self, value, lease):
        self.client.put(KEY, value, lease)

    def watch(self, revision, deliver):
        def on_response(response):
            if isinstance(response, Exception):
                deliver(response)
                return
            for event in response.events:
                deliver((event.mod_revision, event.version))

        self.client.add_watch_callback(KEY, on_response, start_revision=revision)

    def close(self):
        self.client.close()


application.run(Session)
