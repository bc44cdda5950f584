"""The chores. A command is a line of bash, with the functions of functions.sh. A chore leaves its stage fit for any other chore."""
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from .floor import send_and_write
from .puts import p99_beside, p99_beside_replacement
from .settings import LIMIT_SECONDS
from .shell import Cost
from .stages import Cluster, EmptyCluster, Folder, Managed


@dataclass(frozen=True)
class Chore:
    name: str
    command: str | Callable[[Any], Cost]
    before: str = ''  # Runs before each measurement, and is not timed.
    after: str = ''
    beside: str = ''  # A server that runs meanwhile.
    large: bool = False  # Also runs with the large input.
    go: bool = True  # Go's etcd 3.5 has a counterpart.
    once: bool = False  # Cannot be repeated, so it has one round.
    limit_seconds: float = LIMIT_SECONDS


@dataclass(frozen=True)
class Group:
    name: str
    stage: type[Folder]
    chores: list[Chore]
    go: bool = True
    slow: bool = False  # The large input takes minutes, so it runs only by name, with ten times the limit.


def plain(command: str, before: str = '', after: str = '', large: bool = False, go: bool = True) -> Chore:
    """A chore whose command is its name."""
    return Chore(command, command, before, after, large=large, go=go)


FILL = '"key":"ZmlsbC8=","range_end":"ZmlsbDA="'  # The prefix fill/
PAGE = 'get fill/ --prefix --limit 10000'
CA = '-ca ca.pem -ca-key ca-key.pem'

GROUPS = [
    Group('keys', Cluster, [
        plain('etcdctl version'),
        Chore('50 runs of etcdctl get', 'for _ in {1..50}; do etcdctl get fill/00000001; done'),
        plain('etcdctl put key value'),
        plain('etcdctl del key', 'etcdctl put key value'),
        Chore('etcdctl txn', r'''etcdctl txn <<<$'mod("key") > "0"\n\nput key a\n\nput key b\n' '''),
        Chore('etcdctl get, keys only', 'etcdctl get fill/ --prefix --keys-only', large=True),
        Chore('etcdctl get, 10,000 values', f'etcdctl {PAGE}', large=True),
        Chore('etcdctl watch, 10,000 past events', 'until_output watched/00009999 etcdctl watch watched/ --prefix --rev "$(<from)"',
              'revision >from; put_many 10000 watched/', 'etcdctl del watched/ --prefix'),
        Chore('etcdctl del, a tenth of the keys', 'etcdctl del few/ --prefix', 'put_many $((VALUES / 10)) few/', large=True),
        Chore('etcdctl lock', 'etcdctl lock lock true'),
        Chore('etcdctl elect', 'until_output proposal etcdctl elect "election$$" proposal'),
        Chore('etcdctl make-mirror, 1,000 keys', 'mirror', 'put_many 1000 from/', 'etcdctl del from/ --prefix; etcdctl del to/ --prefix'),
        plain('etcdctl du', large=True, go=False),
        Chore('etcdctl history, without an archive', 'etcdctl history fill/00000001', large=True, go=False),
    ]),
    Group('export', Cluster, [
        Chore('export all as JSON', 'etcdctl get "" --prefix -w json', large=True),
        Chore('export all as text', 'etcdctl get "" --prefix', large=True),
    ]),
    Group('leases', Cluster, [
        plain('etcdctl lease grant 60'),
        plain('etcdctl lease list'),
        Chore('etcdctl lease keep-alive', 'etcdctl lease keep-alive --once "$(<id)"', 'new_lease'),
        Chore("list a lease's keys", 'etcdctl lease timetolive --keys "$(<id)"', 'full_lease', 'etcdctl lease revoke "$(<id)"', large=True),
        Chore('etcdctl lease revoke', 'etcdctl lease revoke "$(<id)"', 'full_lease', large=True),
    ]),
    Group('maintenance', Cluster, [
        plain('etcdctl endpoint health --cluster'),
        plain('etcdctl endpoint status --cluster'),
        plain('etcdctl endpoint hashkv', large=True),
        plain('etcdctl alarm list'),
        plain('etcdctl alarm disarm'),
        Chore('etcdctl compaction', 'etcdctl compaction --physical "$(<to)"', 'etcdctl put key value; revision >to', large=True),
        Chore('etcdctl snapshot save', 'etcdctl snapshot save new.db', after='rm new.db', large=True),
        Chore('defragment all', 'etcdctl defrag --cluster', large=True),
        Chore('etcdctl top', 'etcdctl top --count 1 --interval 1s', go=False),
    ]),
    Group('members', Cluster, [
        plain('etcdctl member list'),
        Chore('etcdctl member add', 'add_learner', after='remove_learner'),
        Chore('etcdctl member update', 'etcdctl member update "$(<id)" --peer-urls "https://$(new_address):$SPARE_PORT"',
              'add_learner; learner >id', 'remove_learner'),
        Chore('etcdctl member remove', 'etcdctl member remove "$(<id)"', 'add_learner; learner >id'),
        plain('etcdctl member ok-to-stop m2 --no-reserve', go=False),
        Chore('etcdctl move-leader', 'etcdctl move-leader "$(<id)"', 'await lead m0; id_of m1 >id', 'await lead m0'),
        Chore('stop a member', Cluster.stop_member, large=True),
        Chore('start a member', Cluster.start_member, large=True),
        Chore('start a member whose files are not cached', Cluster.start_member_after_boot, large=True),
        Chore('replace a member', Cluster.replace_member, large=True),
        Chore('floor of replace a member: send, write and sync', send_and_write, large=True, go=False),
    ]),
    Group('puts', Cluster, [
        Chore('p99 of puts alone', p99_beside('sleep 0.1'), large=True),
        Chore('p99 of puts beside a hash', p99_beside('etcdctl endpoint hashkv'), large=True),
        Chore('p99 of puts beside a snapshot', p99_beside('etcdctl snapshot save "new-$SECONDS.db"'), after='rm new-*.db', large=True),
        Chore('p99 of puts beside a defragmentation', p99_beside('etcdctl defrag --cluster'), large=True),
        Chore('p99 of puts beside a replacement', p99_beside_replacement, large=True),
    ]),
    Group('auth', Cluster, [
        plain('etcdctl user add u:secret', after='without_user'),
        Chore('etcdctl user passwd', 'etcdctl user passwd u --interactive=false <<<other', 'etcdctl user add u:secret', 'without_user'),
        plain('etcdctl user get u', 'with_user', 'without_user'),
        plain('etcdctl user grant-role u r', 'with_user', 'without_user'),
        plain('etcdctl user revoke-role u r', 'with_user; etcdctl user grant-role u r', 'without_user'),
        plain('etcdctl user delete u', 'with_user', 'without_user'),
        plain('etcdctl role add r', after='without_user'),
        plain('etcdctl role list'),
        plain('etcdctl role grant-permission r read k', 'with_user', 'without_user'),
        plain('etcdctl role revoke-permission r k', 'with_user; etcdctl role grant-permission r read k', 'without_user'),
        plain('etcdctl role delete r', 'with_user', 'without_user'),
        plain('etcdctl auth status'),
        plain('etcdctl auth enable', 'root_user', 'etcdctl auth disable'),
        plain('etcdctl auth disable', 'root_user; etcdctl auth enable'),
        plain('etcdctl get key --user root:secret', 'root_user; etcdctl auth enable', 'etcdctl auth disable'),
    ]),
    Group('etcdutl', Cluster, [
        Chore('etcdutl snapshot status', 'etcdutl snapshot status saved.db', 'saved', large=True),
        Chore('etcdutl snapshot restore', 'etcdutl snapshot restore saved.db --data-dir new', 'saved', 'rm -r new', large=True),
        Chore('etcdutl restore', 'etcdutl restore saved.db --copy --name default --data-dir new', 'saved', 'rm -r new',
              large=True, go=False),
        Chore('etcdutl recover', 'etcdutl recover --copy --yes --name default --data-dir new', 'stopped; cp -R stopped new', 'rm -r new*',
              large=True, go=False),
        Chore('etcdutl migrate', 'etcdutl migrate --data-dir new --target-version 3.6 --force', 'stopped; cp -R stopped new', 'rm -r new',
              go=False),
        Chore('etcdutl defrag', 'etcdutl defrag --data-dir stopped', 'stopped', large=True),
        Chore('etcdutl backup', 'etcdutl backup --data-dir stopped --backup-dir new --with-v3', 'stopped', 'rm -r new', large=True),
        Chore('etcdutl check v2store', 'etcdutl check v2store --data-dir stopped', 'stopped'),
        Chore('etcdutl hashkv', 'etcdutl hashkv saved.db', 'saved', large=True, go=False),
        Chore('etcdutl hash', 'etcdutl hash stopped', 'stopped', large=True, go=False),
        Chore('etcdutl du', 'etcdutl du saved.db', 'saved', large=True, go=False),
        Chore('etcdutl list-bucket', 'etcdutl list-bucket stopped', 'stopped', go=False),
        Chore('etcdutl iterate-bucket', 'etcdutl iterate-bucket stopped key --decode --limit 10000', 'stopped', large=True, go=False),
        Chore('etcdutl dump log', 'etcdutl dump log stopped', 'stopped', go=False),
        Chore('etcdutl bbolt check', 'etcdutl bbolt check stopped/member/snap/db', 'stopped', large=True, go=False),
        Chore('etcdutl bbolt stats', 'etcdutl bbolt stats stopped/member/snap/db', 'stopped', large=True, go=False),
    ]),
    Group('http', Cluster, [
        Chore('JSON gateway: put', '''api kv/put '{"key":"a2V5","value":"dg=="}' '''),
        Chore('JSON gateway: 1,000 gets', '''api_many kv/range 1000 '{"key":"a2V5"}' '''),
        Chore('JSON gateway: 10,000 values', f'''api kv/range '{{{FILL},"limit":10000}}' ''', large=True),
        Chore('/health', 'http /health'),
        Chore('/metrics', 'http /metrics'),
    ]),
    Group('proxies', Cluster, [
        Chore('grpc-proxy: get', 'proxied get fill/00000002', 'await_proxy', beside='grpc_proxy'),
        Chore('grpc-proxy: 10,000 values', f'proxied {PAGE}', 'await_proxy', beside='grpc_proxy', large=True),
        Chore('gateway: get', 'proxied get fill/00000002', 'await_proxy', beside='gateway'),
        Chore('gateway: 10,000 values', f'proxied {PAGE}', 'await_proxy', beside='gateway', large=True),
    ]),
    Group('console', Cluster, go=False, chores=[
        Chore('console: the page', 'http /console/ --compressed'),
        Chore('console: overview', 'grep -qm1 data: < <(http /console/events --no-buffer)'),
        Chore('console: keys', f'''api kv/range '{{{FILL},"limit":500,"keys_only":true,"serializable":true}}' ''', large=True),
        Chore('console: usage', '''api space/usage '{"prefix":"ZmlsbC8=","depth":1,"limit":100,"serializable":true}' ''', large=True),
        Chore('console: history', f'''api history/list '{{{FILL},"limit":50}}' ''', large=True),
        Chore('console: leases and watches', 'api lease/leases {}; http /console/data/watches'),
        Chore('console: traffic', 'http /console/data/top'),
        Chore('console: security', 'http /console/data/security; api auth/user/list {}; api auth/role/list {}'),
        Chore('console: learn', 'http /console/data/scenes'),
    ]),
    Group('v2', Cluster, [
        Chore('v2 set', 'v2 set /key value'),
        Chore('v2 get', 'v2 get /key', 'v2 set /key value'),
        Chore('v2 update', 'v2 update /key other', 'v2 set /key value'),
        Chore('v2 rm', 'v2 rm /key', 'v2 set /key value'),
        Chore('v2 mk', 'v2 mk /new value', after='v2 rm /new'),
        Chore('v2 mkdir', 'v2 mkdir /folder', after='v2 rmdir /folder'),
        Chore('v2 setdir', 'v2 setdir /folder', after='v2 rmdir /folder'),
        # This command fails with Go's etcd 3.5.30.
        Chore('v2 updatedir', 'v2 updatedir /folder --ttl 60', 'v2 mkdir /folder', 'v2 rmdir /folder', go=False),
        Chore('v2 rmdir', 'v2 rmdir /folder', 'v2 mkdir /folder'),
        Chore('v2 watch', 'v2 watch /key --after-index "$(<index)"',
              '''v2 -o extended set /key a | awk '/^Modified-Index/ { print $2 }' >index; v2 set /key b'''),
        Chore('v2 ls', 'v2 ls /many', 'v2_keys', large=True),
        Chore('v2 member list', 'v2 member list'),
        Chore('v2 cluster-health', 'v2 cluster-health'),
        Chore('v2 role add', 'v2 role add r2', after='v2 role remove r2'),
        Chore('v2 user add', 'v2 user add u2:secret', after='v2 user remove u2'),
    ]),
    Group('users', EmptyCluster, slow=True, chores=[
        Chore('add many users', 'many_users', large=True, once=True),
        Chore('list many users', 'etcdctl user list', 'many_users', large=True),
    ]),
    Group('grants', EmptyCluster, slow=True, chores=[
        Chore('add many grants to a role', 'many_grants', large=True, once=True),
        Chore('list many grants', 'etcdctl role get many', 'many_grants', large=True),
    ]),
    Group('managed', Managed, go=False, chores=[
        Chore('etcd init', 'init_in new $KEY_FLAG', after='rm -r new'),
        Chore('etcd init --from', 'init_in new --from "$SEED" --new-cas $KEY_FLAG', after='rm -r new', large=True),
        Chore('etcd join', 'join_in new --token-file token', '''etcdctl member invite new | awk 'END { print $NF }' >token''',
              'rm -r new; remove_learner'),
        Chore('etcd check', 'etcd check --config-file new/etcd.yaml', 'init_in new $KEY_FLAG', 'rm -r new'),
        plain('etcdctl member invite guest', after='etcdctl invitation withdraw guest'),
        plain('etcdctl invitation list'),
        Chore('etcdctl client add', 'etcdctl client add app --prefix app/ --out new', after='etcdctl client remove app; rm -r new'),
        Chore('etcdctl client renew', 'source new/etcdctl.env; etcdctl client renew', 'etcdctl client add app --prefix app/ --out new',
              'etcdctl client remove app; rm -r new'),
        plain('etcdctl client list'),
        plain('etcdctl pki list'),
        Chore('etcdctl doctor', 'etcdctl doctor >&2', large=True),
        plain('etcdctl archive status', large=True),
        Chore('etcdctl history', 'etcdctl history gone/key', 'deleted', large=True),
        Chore('etcdctl archive revert', 'etcdctl archive revert --key-name gone/key --undo "$(<deletion)" --yes', 'deleted', large=True),
        Chore('etcdutl archive list', 'etcdutl archive list "$ARCHIVE"'),
        Chore('etcdutl archive verify', 'etcdutl archive verify "$ARCHIVE"', large=True),
        Chore('etcdutl archive export', 'etcdutl archive export "$ARCHIVE" new.db', after='rm new.db', large=True),
        # Exit code 3 says that the log is incomplete, as it is after a restore.
        Chore('etcdutl audit verify', 'etcdutl audit verify m0/log/audit.log || [ $? = 3 ]'),
        Chore('etcdutl audit search', 'etcdutl audit search m0/log/audit.log || [ $? = 3 ]'),
    ]),
    Group('certificates', Folder, [
        plain('cfssl version'),
        plain('cfssl print-defaults csr'),
        plain('cfssl genkey csr.json', 'cfssl_files'),
        plain('cfssl gencert -initca csr.json', 'cfssl_files'),
        Chore('cfssl gencert', f'cfssl gencert {CA} csr.json', 'cfssl_files'),
        Chore('cfssl sign', f'cfssl sign {CA} leaf.csr', 'cfssl_files'),
        Chore('cfssl selfsign', 'cfssl selfsign a.example csr.json', 'cfssl_files'),
        Chore('cfssl certinfo', 'cfssl certinfo -cert leaf.pem', 'cfssl_files'),
        Chore('cfssl bundle', 'cfssl bundle -cert leaf.pem -ca-bundle ca.pem -int-bundle ca.pem', 'cfssl_files'),
        Chore('cfssl gencrl', 'cfssl gencrl serials ca.pem ca-key.pem', 'cfssl_files', large=True),
        Chore('cfssl ocspsign', 'cfssl ocspsign -ca ca.pem -responder ca.pem -responder-key ca-key.pem -cert leaf.pem', 'cfssl_files'),
        Chore('cfssl serve: a new certificate', r'''curl -fsS "http://$SPARE/api/v1/cfssl/newcert" -d "{\"request\":$(<csr.json)}" ''',
              'await listens', beside='cfssl_server'),
        Chore('cfssljson', 'cfssljson -bare new <leaf.json', 'cfssl_files', 'rm new*'),
        Chore('etcdctl pki up', 'etcdctl pki up --members a=127.0.0.1,b=127.0.0.2,c=127.0.0.3 --out new', after='rm -r new', go=False),
        Chore('etcdctl pki rotate, first stage', 'etcdctl pki rotate --out new --stage 1',
              'etcdctl pki up --members a=127.0.0.1 --client-port "${SPARE#*:}" --peer-port "$SPARE_PORT" --out new', 'rm -r new',
              go=False),
        Chore('etcdctl pki check', 'etcdctl pki check ca.pem leaf.pem leaf-key.pem', 'cfssl_files', go=False),
    ]),
]
