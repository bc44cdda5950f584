using System.Text.RegularExpressions;
using Etcd.TestKit;

namespace Packaging;

/// <summary>docs/kubernetes.md and packaging/kubernetes/: the command lines of the pods, run as processes.</summary>
public sealed partial class KubernetesTests : IDisposable
{
    private readonly Servers _servers = new();

    /// <summary>What kubeadm writes into /etc/kubernetes/manifests/etcd.yaml, for etcd 3.6 and for 3.5.</summary>
    [Theory]
    [InlineData("--feature-gates=InitialCorruptCheck=true", "--watch-progress-notify-interval=5s")]
    [InlineData("--experimental-initial-corrupt-check=true", "--experimental-watch-progress-notify-interval=5s")]
    public async Task StaticPod_FlagsOfKubeadm_ServesAndAnswersTheProbes(string check, string progress)
    {
        string keys = MakeCertificates("node=127.0.0.1") + "/node/ssl";
        int client = Ports.Next(), peer = Ports.Next(), metrics = Ports.Next();
        _servers.Start(
            OurProgram.Path("etcd"), $"--advertise-client-urls=https://127.0.0.1:{client}", $"--cert-file={keys}/server.pem", "--client-cert-auth=true", $"--data-dir={_servers.File("data")}",
            check, progress, $"--initial-advertise-peer-urls=https://127.0.0.1:{peer}", $"--initial-cluster=node=https://127.0.0.1:{peer}", $"--key-file={keys}/server-key.pem",
            $"--listen-client-urls=https://127.0.0.1:{client},https://127.0.0.2:{client}", $"--listen-metrics-urls=http://127.0.0.1:{metrics}", $"--listen-peer-urls=https://127.0.0.1:{peer}",
            "--name=node", $"--peer-cert-file={keys}/peer.pem", "--peer-client-cert-auth=true", $"--peer-key-file={keys}/peer-key.pem", $"--peer-trusted-ca-file={keys}/ca.pem",
            "--snapshot-count=10000", $"--trusted-ca-file={keys}/ca.pem");
        await _servers.WaitForAsync($"http://127.0.0.1:{metrics}/readyz", "ok");
        await _servers.WaitForAsync($"http://127.0.0.1:{metrics}/livez", "ok");
        await _servers.WaitForAsync($"http://127.0.0.1:{metrics}/health?serializable=false", "true");
        Assert.Equal("OK\n", Etcdctl($"--endpoints=https://127.0.0.1:{client}", $"--cacert={keys}/ca.pem", $"--cert={keys}/peer.pem", $"--key={keys}/peer-key.pem", "--command-timeout=30s", "put", "a", "b"));
    }

    [Fact]
    public async Task StatefulSet_ThreePods_FormAClusterThatTheCronJobSavesAndTheRestorePodsRestore()
    {
        string keys = MakeCertificates(Names().Match(File.ReadAllText(Path.Combine(Packages.Sources, "..", "docs", "kubernetes.md"))).Groups["names"].Value);
        int[] clients = [Ports.Next(), Ports.Next(), Ports.Next()], peers = [Ports.Next(), Ports.Next(), Ports.Next()], metrics = [Ports.Next(), Ports.Next(), Ports.Next()];
        string manifest = File.ReadAllText(Path.Combine(Packages.Sources, "kubernetes", "cluster.yaml"));
        for (int pod = 0; pod < 3; pod++)
        {
            string text = manifest.Replace("$(POD)", $"etcd-{pod}", StringComparison.Ordinal).Replace("0.0.0.0:2381", $"127.0.0.1:{metrics[pod]}", StringComparison.Ordinal)
                .Replace("0.0.0.0:2379", $"127.0.0.1:{clients[pod]}", StringComparison.Ordinal).Replace("0.0.0.0:2380", $"127.0.0.1:{peers[pod]}", StringComparison.Ordinal)
                .Replace("/var/lib/etcd/data", _servers.File($"data-{pod}"), StringComparison.Ordinal).Replace("/tls/", $"{keys}/etcd/ssl/", StringComparison.Ordinal);
            for (int other = 0; other < 3; other++)
            {
                text = text.Replace($"etcd-{other}.etcd-peers.etcd.svc:2380", $"127.0.0.1:{peers[other]}", StringComparison.Ordinal)
                    .Replace($"etcd-{other}.etcd-peers.etcd.svc:2379", $"127.0.0.1:{clients[other]}", StringComparison.Ordinal);
            }
            _servers.Start(OurProgram.Path("etcd"), Arguments(text));
        }
        foreach (int port in metrics)
            await _servers.WaitForAsync($"http://127.0.0.1:{port}/readyz", "ok");

        string backup = File.ReadAllText(Path.Combine(Packages.Sources, "kubernetes", "backup.yaml"))
            .Replace("etcd.etcd.svc:2379", $"127.0.0.1:{clients[1]}", StringComparison.Ordinal).Replace("/tls/", $"{keys}/client/", StringComparison.Ordinal)
            .Replace("/backup/$(POD)", _servers.File("saved"), StringComparison.Ordinal);
        Etcdctl(Arguments(backup));
        Assert.True(new FileInfo(_servers.File("saved.db")).Length > 0);

        string restore = File.ReadAllText(Path.Combine(Packages.Sources, "kubernetes", "restore.yaml"));
        Assert.Equal(Arguments(manifest).Where(IsOfMember), Arguments(restore).Where(IsOfMember));
        Assert.Single(Enumerable.Range(0, 3).Select(pod => Restore(restore, pod)).Distinct());
    }

    private static bool IsOfMember(string argument) => argument.Split('=')[0] is "--name" or "--data-dir" or "--initial-cluster";

    /// <returns>The line that must be the same in all pods.</returns>
    private string Restore(string manifest, int pod)
    {
        string text = manifest.Replace("$(POD)", $"etcd-{pod}", StringComparison.Ordinal)
            .Replace("$(ETCD_ARCHIVE_URL)", _servers.File("saved.db"), StringComparison.Ordinal)
            .Replace("/var/lib/etcd/data", _servers.File($"restored-{pod}"), StringComparison.Ordinal);
        return RealTool.Run(OurProgram.Path("etcdutl"), Arguments(text)).Succeeded().Output.Split('\n')
            .Single(static line => line.StartsWith("  cluster ", StringComparison.Ordinal));
    }

    public void Dispose() => _servers.Dispose();

    private string MakeCertificates(string members)
    {
        Etcdctl("pki", "up", "--members", members, "--out", _servers.File("secure"));
        return _servers.File("secure");
    }

    private static string Etcdctl(params string[] arguments) => RealTool.Run(OurProgram.Path("etcdctl"), arguments).Succeeded().Output;

    /// <summary>The first list under <c>args:</c>.</summary>
    private static string[] Arguments(string manifest) => [.. Argument().Matches(ArgumentList().Match(manifest).Value).Select(static match => match.Groups["value"].Value)];

    [GeneratedRegex(@"args:\n(\s+(- |#).*\n)+", RegexOptions.ExplicitCapture)]
    private static partial Regex ArgumentList();

    [GeneratedRegex(@"^\s+- (?<value>.*)$", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Argument();

    [GeneratedRegex(@"--members (?<names>\S+)", RegexOptions.ExplicitCapture)]
    private static partial Regex Names();
}
