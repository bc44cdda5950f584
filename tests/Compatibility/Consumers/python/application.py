"""Keeps writing a leased key and prints the version of each event on it, for ClientLibrary.cs.

Arguments: ENDPOINTS CA CERTIFICATE KEY [USER PASSWORD]. The Python libraries talk to one member and do not reconnect. So after
an error this goes to the next member, logs in again and resumes the watch, as their users do.
"""
import itertools
import queue
import sys
import time

TIMEOUT = 5
TTL = 60
SIZES = (10, 3000, 10, 20000)


def run(session_type):
    endpoints, ca, certificate, key, *login = sys.argv[1:]
    tls = {"ca_cert": ca, "cert_cert": certificate, "cert_key": key}
    lease, revision = None, 0
    for endpoint in itertools.cycle(endpoints.split(",")):
        session = None
        # It gets (revision, version) for an event, or the exception that has ended the watch.
        events = queue.Queue()
        try:
            session = session_type(*endpoint.split(":"), tls, login)
            lease = lease or session.grant()
            session.watch(revision + 1, events.put)
            for size in itertools.cycle(SIZES):
                session.renew(lease)
                session.put("v" * size, lease)
                time.sleep(0.5)
                while not events.empty():
                    event = events.get()
                    if isinstance(event, BaseException):
                        raise event
                    revision, version = event
                    print("event", version, flush=True)
        except Exception as error:
            print(time.strftime("%T"), endpoint, repr(error), flush=True)
            time.sleep(0.2)
        finally:
            if session:
                session.close()
