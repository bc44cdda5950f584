"""Runs lines of bash with one side's programs, and measures them."""
import contextlib
import os
import select
import signal
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from .settings import Side

HERE = Path(__file__).resolve().parent


class Failed(Exception):
    pass


class TooSlow(Failed):
    def __init__(self, what: str, seconds: float) -> None:
        super().__init__(f'{what} took more than {seconds:g} s')
        self.seconds = seconds


@dataclass
class Cost:
    seconds: float
    peak_megabytes: float | None = None
    member_cpu_seconds: float | None = None


class Shell:
    """A folder and an environment. Lines can use the functions of functions.sh."""

    def __init__(self, side: Side, folder: Path) -> None:
        folder.mkdir()
        self.folder = folder
        # The caller's ETCDCTL_ENDPOINTS or proxy must not lead a chore to a real cluster.
        self.variables = {name: value for name, value in os.environ.items() if not name.startswith('ETCD') and 'proxy' not in name.lower()}
        self.variables |= {'PATH': f"{side.folder}:{os.environ['PATH']}", 'BASH_ENV': str(HERE / 'functions.sh'), 'HOME': str(folder)}
        # Go's programs ignore a machine's preference for P-384 as the key exchange, which costs ours 12 ms for each connection.
        self.variables['OPENSSL_CONF'] = str(HERE.parent / 'x25519.cnf')

    def start(self, line: str, log: str, wrapper: tuple[str, ...] = ()) -> subprocess.Popen[bytes]:
        with open(self.folder / log, 'wb') as errors:
            return subprocess.Popen([*wrapper, 'bash', '-c', line], cwd=self.folder, env=self.variables, start_new_session=True,
                                    stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=errors)

    @contextlib.contextmanager
    def beside(self, line: str) -> Iterator[None]:
        process = self.start(line, 'beside.log')
        try:
            yield
        finally:
            kill(process)

    def run(self, line: str, limit_seconds: float = 600) -> Cost:
        # A child inherits its parent's peak memory, and Python's exceeds that of some tools. So GNU time calls wait4.
        began = time.perf_counter()
        process = self.start(line, 'errors.log', ('time', '--format=%M', '--output=peak'))
        try:
            # Popen.wait polls when it has a timeout, which would add up to 50 ms.
            with open(os.pidfd_open(process.pid)) as exit_event:
                has_exited = select.select([exit_event], [], [], limit_seconds)[0]
            seconds = time.perf_counter() - began
        finally:
            kill(process)
        if not has_exited:
            raise TooSlow(f'`{line}`', limit_seconds)
        if process.returncode != 0:
            raise Failed(f"`{line}` exited with {process.returncode}: {self.end_of('errors.log')}")
        return Cost(seconds, int((self.folder / 'peak').read_text()) * 1024 / 1e6)

    def end_of(self, log: str) -> str:
        return (self.folder / log).read_text(errors='replace')[-600:].strip()


def kill(process: subprocess.Popen[bytes]) -> None:
    """Ends a process of Shell.start with all its children."""
    if process.returncode is None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()
