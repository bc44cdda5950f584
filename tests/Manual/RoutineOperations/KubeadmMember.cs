using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace RoutineOperations;

/// <summary>A member whose certificates and static pod are from the real kubeadm. This class plays the kubelet.</summary>
internal sealed class KubeadmMember(Shell shell, int number) : IDisposable
{
    private const string Item = "    - --";

    private Daemon? _server;

    public string Name => $"cp{number}";

    public string Address => $"192.0.2.{number}";

    public string Manifest => shell.PathOf($"{Name}/etcd.yaml");

    /// <summary>With the files that kubeadm has made for probes.</summary>
    public string Etcdctl => $"etcdctl --endpoints https://{Address}:2379 --cacert {Name}/etcd/ca.crt "
        + $"--cert {Name}/etcd/healthcheck-client.crt --key {Name}/etcd/healthcheck-client.key";

    /// <summary>An API server's three flags for TLS to etcd.</summary>
    public string KubeFiles => $"--etcd-cafile={Name}/etcd/ca.crt --etcd-certfile={Name}/apiserver-etcd-client.crt "
        + $"--etcd-keyfile={Name}/apiserver-etcd-client.key";

    public async Task<bool> LeadsAsync() =>
        (await shell.TryAsync($"curl -s http://{Address}:2381/metrics | grep -x 'etcd_server_is_leader 1'")).ExitCode == 0;

    /// <summary>The first member makes the CA.</summary>
    public async Task CreateAsync(IReadOnlyList<KubeadmMember> all)
    {
        string kubeadm = RealTool.RequireFromConda("kubeadm", "kubernetes-server", "./dev test --long");
        await File.WriteAllTextAsync(shell.PathOf($"{Name}.yaml"), $$"""
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: InitConfiguration
            nodeRegistration: {name: {{Name}}, criSocket: 'unix://{{shell.PathOf("none.sock")}}'}
            localAPIEndpoint: {advertiseAddress: {{Address}}}
            ---
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: ClusterConfiguration
            kubernetesVersion: v1.33.0
            certificatesDir: {{shell.PathOf(Name)}}
            etcd:
              local:
                dataDir: {{shell.PathOf($"{Name}/data")}}
                extraArgs:
                - {name: initial-cluster, value: '{{string.Join(',', all.Select(static one => $"{one.Name}=https://{one.Address}:2380"))}}'}
                - {name: listen-client-urls, value: 'https://{{Address}}:2379'}
                - {name: listen-metrics-urls, value: 'http://{{Address}}:2381'}
            """);
        string authority = this == all[0] ? "phase certs etcd-ca" : $"mkdir -p {Name}/etcd && cp {all[0].Name}/etcd/ca.* {Name}/etcd";
        await shell.RunAsync($$"""
            set -e; PATH=$PATH:/usr/sbin:/sbin
            phase() { {{kubeadm}} init phase "$@" --config {{Name}}.yaml; }
            ip address add {{Address}}/32 dev lo
            ip route replace local {{Address}} dev lo table local src 127.0.0.1
            {{authority}}
            for each in etcd-server etcd-peer etcd-healthcheck-client apiserver-etcd-client; do phase certs $each; done
            export KUBEADM_INIT_DRYRUN_DIR=$PWD/{{Name}}
            phase etcd local --dry-run
            """);
    }

    /// <param name="change">Gets the lines of the command's flags, and gives the new ones.</param>
    public void EditManifest(Func<string[], IEnumerable<string>> change)
    {
        string[] lines = File.ReadAllLines(Manifest);
        (int first, int end) = (Array.FindIndex(lines, IsFlag), Array.FindLastIndex(lines, IsFlag) + 1);
        File.WriteAllLines(Manifest, [.. lines[..first], .. change(lines[first..end]), .. lines[end..]]);
    }

    public static bool IsFlag(string line) => line.StartsWith(Item, StringComparison.Ordinal);

    public async Task RunAsync(string program)
    {
        if (_server is not null)
            await _server.StopAsync();
        _server?.Dispose();
        IEnumerable<string> flags = File.ReadLines(Manifest).Where(IsFlag).Select(static line => $"--{line[Item.Length..]}");
        _server = shell.StartDaemon(Name, $"{program} {string.Join(' ', flags)}");
        await shell.RepeatAsync($"{Etcdctl} endpoint health", result =>
        {
            _server.MustRun();
            return result.ExitCode == 0;
        });
    }

    public void Dispose() => _server?.Dispose();
}
