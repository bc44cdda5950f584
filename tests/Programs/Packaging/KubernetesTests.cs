using System.Text.RegularExpressions;
using Etcd.TestKit;

namespace Packaging;

/// <summary>docs/deploy/kubernetes.md and packaging/kubernetes/: the command lines of the pods, run as processes.</summary>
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
            OurProgram.Native("etcd"), $"--advertise-client-urls=https://127.0.0.1:{client}", $"--cert-file={keys}/server.pem", "--client-cert-auth=true", $"--data-dir={_servers.File("data")}",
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
    public async Task CronJob_WithAClientsSecret_SavesASnapshotThatAPodRestores()
    {
        string keys = MakeCertificates("node=127.0.0.1"), secret = Directory.CreateDirectory(_servers.File("secret")).FullName;
        foreach ((string name, string file) in new[] { ("ca.crt", "ca.pem"), ("tls.crt", "client.pem"), ("tls.key", "client-key.pem") })
            File.Copy($"{keys}/client/{file}", $"{secret}/{name}");
        string first =
            await StartPodAsync("first", $"--cert-file={keys}/node/ssl/server.pem", $"--key-file={keys}/node/ssl/server-key.pem");
        string[] save = Arguments(File.ReadAllText(Path.Combine(Packages.Sources, "kubernetes", "backup.yaml"))
            .Replace("https://etcd.etcd.svc:2379", first, StringComparison.Ordinal).Replace("/tls/", $"{secret}/", StringComparison.Ordinal)
            .Replace("/backup/$(POD)", _servers.File("saved"), StringComparison.Ordinal));
        Etcdctl([.. save[..^3], "put", "a", "b"]);
        Etcdctl(save);

        string restored = await StartPodAsync("restored", $"--statefulset-restore-from={_servers.File("saved.db")}");

        Assert.Equal("a\nb\n", Etcdctl($"--endpoints={restored}", "get", "a"));
    }

    /// <returns>Its client URL.</returns>
    private async Task<string> StartPodAsync(string folder, params string[] flags)
    {
        string scheme = flags[0].StartsWith("--cert-file", StringComparison.Ordinal) ? "https" : "http";
        (string client, string peer) = ($"{scheme}://127.0.0.1:{Ports.Next()}", $"http://127.0.0.1:{Ports.Next()}");
        string metrics = $"http://127.0.0.1:{Ports.Next()}";
        _servers.Start(OurProgram.Native("etcd"),
        [
            "--statefulset", "--name=etcd-0", $"--data-dir={_servers.File(folder)}", $"--initial-cluster=etcd-0={peer}",
            $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}", $"--listen-client-urls={client}",
            $"--advertise-client-urls={client}", $"--listen-metrics-urls={metrics}", .. flags,
        ]);
        await _servers.WaitForAsync($"{metrics}/readyz", "ok");
        return client;
    }

    public void Dispose() => _servers.Dispose();

    private string MakeCertificates(string members)
    {
        Etcdctl("pki", "up", "--members", members, "--out", _servers.File("secure"));
        return _servers.File("secure");
    }

    private static string Etcdctl(params string[] arguments) => RealTool.Run(OurProgram.Native("etcdctl"), arguments).Succeeded().Output;

    /// <summary>The first list under <c>args:</c>.</summary>
    private static string[] Arguments(string manifest) => [.. Argument().Matches(ArgumentList().Match(manifest).Value).Select(static match => match.Groups["value"].Value)];

    [GeneratedRegex(@"args:\n(\s+(- |#).*\n)+", RegexOptions.ExplicitCapture)]
    private static partial Regex ArgumentList();

    [GeneratedRegex(@"^\s+- (?<value>.*)$", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Argument();
}
