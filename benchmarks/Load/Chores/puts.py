"""What a chore costs the cluster's clients."""
import contextlib
import statistics
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from . import api
from .shell import Cost
from .stages import Cluster

PUTS_PER_SECOND = 50
LEAST_SECONDS = 4


def put_until(stop: threading.Event, stage: Cluster, connected: threading.Event) -> list[float]:
    """Each delay counts from the moment when the put was due, so a stall delays all puts of its time."""
    delays: list[float] = []
    with contextlib.closing(api.connect(stage.clients[0], stage.tls)) as connection:
        try:
            api.post(connection, 'kv/range', '{"key":"AA=="}')
        finally:
            connected.set()
        due = time.perf_counter()
        while not stop.is_set():
            time.sleep(max(due - time.perf_counter(), 0))
            api.post(connection, 'kv/put', '{"key":"a2V5","value":"dg=="}')
            delays.append(time.perf_counter() - due)
            due += 1 / PUTS_PER_SECOND
    return delays


def p99_during(stage: Cluster, work: Callable[[], object]) -> Cost:
    stop, connected = threading.Event(), threading.Event()
    with ThreadPoolExecutor(1) as thread:
        delays = thread.submit(put_until, stop, stage, connected)
        connected.wait()
        try:
            work()
        finally:
            stop.set()
        return Cost(statistics.quantiles(delays.result(), n=100, method='inclusive')[-1])


def p99_beside(line: str) -> Callable[[Cluster], Cost]:
    """A quick command is repeated, because a p99 needs some hundred puts."""
    return lambda stage: p99_during(stage, lambda: stage.shell.run(f'while [ $SECONDS -le {LEAST_SECONDS} ]; do {line}; done'))


def p99_beside_replacement(stage: Cluster) -> Cost:
    """Includes what the new member does just after it has begun to serve."""
    def replace() -> None:
        stage.start_follower()
        time.sleep(1)

    stage.add_follower_anew()
    return p99_during(stage, replace)
