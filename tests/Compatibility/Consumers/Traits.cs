// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: SystemTest]
[assembly: Trait("Runs", "Calm")]
[assembly: Trait("LongRuns", "Serially")]
[assembly: Trait("Network", "Private")]
[assembly: Trait("Needs", "etcdctl:etcd-client ip:iproute2 nft:nftables node:nodejs @etcd-3.5 @npm-etcd3 @trixie-consumers patroni")]
[assembly: Trait("Needs", "postgres:postgresql python3-etcd python3-etcd3 python3-etcd3gw systemd")]
[assembly: Trait("LongNeeds", "dig:bind9-dnsutils openssl @coredns @kubernetes-server @traefik @vault")]
