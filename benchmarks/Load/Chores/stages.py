"""What a group of chores needs: a folder, or a running cluster. Each side has a stage of its own."""
import contextlib
import functools
import http.client
import os
import socket
import subprocess
import time
from pathlib import Path

from . import api
from .settings import LIMIT_SECONDS, VALUE_BYTES, VALUES, Side, known_sides, users_at
from .shell import Cost, Failed, Shell, TooSlow, kill

# Below the range from which the kernel takes the ports of outgoing connections.
PORTS = iter(range(20_000, 32_000))


def free_address() -> str:
    for port in PORTS:
        with contextlib.suppress(OSError), socket.create_server(('127.0.0.1', port)):
            return f'127.0.0.1:{port}'
    raise Failed('no port is free')


@functools.cache
def secrets_in(work: Path) -> Path:
    """RSA 2048, as kubeadm makes them."""
    shell = Shell(known_sides()[0], work / 'secrets')
    new_key = 'openssl req -x509 -newkey rsa:2048 -nodes -days 2'
    shell.run(f'umask 077; openssl rand -hex 32 >encryption.key; {new_key} -subj /CN=ca -keyout ca.key -out ca.pem')
    # The gRPC proxy rejects a certificate that has a common name.
    for name, subject in (('cert', '/CN=root'), ('proxy', '/O=proxy')):
        shell.run(f'{new_key} -subj {subject} -keyout {name}.key -out {name}.pem -CA ca.pem -CAkey ca.key '
                  '-addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE')
    return shell.folder


@functools.cache
def seed_in(work: Path, size: str) -> Path:
    """The snapshot from which all sides start. Go's etcd writes it, unless THEIRS is none."""
    if not os.environ.get('DRIVER'):
        subprocess.run('dotnet build benchmarks/Load -c Release --nologo -v quiet >&2', shell=True, check=True)
    driver = Path(os.environ.setdefault('DRIVER', 'benchmarks/Load/bin/Release/net11.0/Load')).absolute()
    shell, client, peer = Shell(known_sides()[0], work / f'seed-{size}'), free_address(), free_address()
    shell.variables |= {'ETCDCTL_ENDPOINTS': client, 'DRIVER': str(driver)}
    with shell.beside(f'etcd --data-dir data --{{listen,advertise}}-client-urls=http://{client} --quota-backend-bytes {1 << 36} '
                      f'--{{listen,initial-advertise}}-peer-urls=http://{peer} --initial-cluster default=http://{peer} '
                      '--heartbeat-interval 10 --election-timeout 100 --unsafe-no-fsync'):
        shell.run(f'await etcdctl get none; "$DRIVER" fill-random {client} {VALUES[size]} {VALUE_BYTES}; etcdctl snapshot save seed.db')
    shell.run('rm -r data')
    return shell.folder / 'seed.db'


class Folder:
    """For tools that need no server."""
    has_encryption = False

    def __init__(self, side: Side, size: str, work: Path) -> None:
        self.side, self.size, self.work = side, size, work
        self.shell = Shell(side, work / f'{type(self).__name__}-{size}-{side.name}')
        self.members: dict[int, subprocess.Popen[bytes]] = {}
        self.shell.variables |= {'VALUES': str(VALUES[size]), 'USERS': str(users_at(size)), 'LAST_KEY': f'fill/{VALUES[size] - 1:08}',
                                 'SPARE': free_address(), 'SPARE_PORT': free_address().split(':')[1]}
        if side.is_encrypted:
            self.shell.variables['ETCD_ENCRYPTION_KEY'] = f'file:{secrets_in(work)}/encryption.key'

    def start(self) -> None:
        pass

    def stop(self) -> None:
        for member in self.members.values():
            kill(member)
        subprocess.run(['rm', '-rf', self.shell.folder], check=True)

    def cache_databases(self) -> None:
        """A machine may drop the pages of files that are not in use, as are those of a side that waits for its turn."""
        self.shell.run(r'find . -type f \( -name db -o -name saved.db \) -exec cat {} +')

    def member_cpu_seconds(self) -> dict[int, float]:
        """By process ID. The number of the clock is that of clock_getcpuclockid(3)."""
        return {member.pid: time.clock_gettime(~member.pid << 3 | 2) for member in self.members.values() if member.poll() is None}


class EmptyCluster(Folder):
    """Three members with mutual TLS on both ports. Chores call m0, which is the leader."""
    has_encryption = True

    def __init__(self, side: Side, size: str, work: Path) -> None:
        super().__init__(side, size, work)
        self.clients, self.peers = ([f'https://{free_address()}' for _ in range(3)] for _ in range(2))
        secrets = secrets_in(work)
        self.shell.variables |= {
            'ETCDCTL_CACERT': f'{secrets}/ca.pem', 'ETCDCTL_CERT': f'{secrets}/cert.pem', 'ETCDCTL_KEY': f'{secrets}/cert.key',
            'ETCDCTL_ENDPOINTS': self.clients[0], 'ETCDCTL_COMMAND_TIMEOUT': '10m', 'ALL': ','.join(self.clients), 'SECRETS': str(secrets)}
        self.tls = api.tls_of(self.shell.variables)

    def identity_of(self, number: int) -> str:
        members = ','.join(f'm{other}={peer}' for other, peer in enumerate(self.peers))
        return f'--name m{number} --data-dir m{number} --initial-advertise-peer-urls {self.peers[number]} --initial-cluster {members}'

    def launch(self, number: int, state: str) -> None:
        # With the strict check, Go's etcd rejects a change of members for five seconds after each new connection.
        self.members[number] = self.shell.start(
            f'exec etcd {self.identity_of(number)} --initial-cluster-state {state} --listen-peer-urls {self.peers[number]} '
            f'--{{listen,advertise}}-client-urls={self.clients[number]} --quota-backend-bytes {1 << 33} --max-txn-ops 5000 '
            '--{,peer-}{cert-file="$ETCDCTL_CERT",key-file="$ETCDCTL_KEY",trusted-ca-file="$ETCDCTL_CACERT",client-cert-auth} '
            '--enable-v2 --strict-reconfig-check=false --log-level error', f'm{number}.log')

    def await_read(self, number: int) -> None:
        """Returns when the member has served a linearizable read."""
        deadline = time.monotonic() + LIMIT_SECONDS
        while self.members[number].poll() is None:
            with contextlib.suppress(OSError, http.client.HTTPException):
                with contextlib.closing(api.connect(self.clients[number], self.tls)) as connection:
                    return api.post(connection, 'kv/range', '{"key":"AA=="}')
            if time.monotonic() > deadline:
                raise TooSlow(f'the start of m{number}', LIMIT_SECONDS)
            time.sleep(0.01)
        raise Failed(f"m{number} has exited: {self.shell.end_of(f'm{number}.log')}")

    def start(self) -> None:
        for number in range(3):
            self.launch(number, 'new')
        for number in range(3):
            self.await_read(number)
        self.shell.run('await lead m0')


class Cluster(EmptyCluster):
    """With the values of the seed. The log does not have them, so a new member needs a snapshot."""

    def start(self) -> None:
        self.shell.variables['SEED'] = str(seed_in(self.work, self.size))
        for number in range(3):
            self.shell.run(f'etcdutl snapshot restore "$SEED" {self.identity_of(number)}')
        super().start()
        if self.side.is_encrypted:
            self.shell.run('etcdctl encryption status --wait')

    def stop_member(self) -> Cost:
        cost = self.stop_follower()
        self.start_follower()
        return cost

    def start_member(self) -> Cost:
        self.stop_follower()
        return self.start_follower()

    def start_member_after_boot(self) -> Cost:
        self.stop_follower()
        self.shell.run('sync; find m2 -type f -exec dd if={} iflag=nocache count=0 \\;')
        return self.start_follower()

    def replace_member(self) -> Cost:
        self.add_follower_anew()
        return self.start_follower()

    def add_follower_anew(self) -> None:
        self.stop_follower()
        self.shell.run(f'etcdctl member remove "$(id_of m2)"; rm -r m2; sync; await etcdctl member add m2 --peer-urls {self.peers[2]}')

    def stop_follower(self) -> Cost:
        self.shell.run('await lead m0')
        began = time.perf_counter()
        self.members[2].terminate()
        self.members[2].wait()
        return Cost(time.perf_counter() - began)

    def start_follower(self) -> Cost:
        began = time.perf_counter()
        self.launch(2, 'existing')
        self.await_read(2)
        seconds = time.perf_counter() - began
        status = Path(f'/proc/{self.members[2].pid}/status').read_text()
        return Cost(seconds, int(status.split('VmHWM:')[1].split()[0]) * 1024 / 1e6)


class Managed(Folder):
    """One member that `etcd init` has made of the seed, with authentication, audit and an archive."""
    has_encryption = True

    def start(self) -> None:
        shell, client, peer = self.shell, free_address().split(':')[1], free_address().split(':')[1]
        key = shell.variables.get('ETCD_ENCRYPTION_KEY')
        shell.variables |= {'SEED': str(seed_in(self.work, self.size)), 'ARCHIVE': f'file://{shell.folder}/archive',
                            'KEY_FLAG': f'--encryption-key={key}' if key else '', 'ETCDCTL_COMMAND_TIMEOUT': '10m'}
        shell.run(f'mkdir archive; etcd init --name m0 --address 127.0.0.1 --client-port {client} --peer-port {peer} --dir m0 '
                  '--from "$SEED" --new-cas --archive-url "$ARCHIVE" $KEY_FLAG; source m0/etcdctl.env; env | grep ^ETCDCTL_ >variables')
        for line in (shell.folder / 'variables').read_text().splitlines():
            name, _, value = line.partition('=')
            shell.variables[name] = value
        self.members[0] = shell.start('exec etcd --config-file m0/etcd.yaml', 'm0.log')
        shell.run('await etcdctl get none; etcdctl user add root --no-password; etcdctl auth enable; await etcdctl archive status')
