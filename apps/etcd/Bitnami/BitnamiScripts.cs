using System.Diagnostics;
using Etcd.Client;
using Etcd.Foundation.Platform;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server.Boot;
using Etcd.Tls;

namespace Etcd.App.Bitnami;

/// <summary>What the program does under the names of the scripts that Bitnami's charts call. In that image they are links to it.</summary>
/// <remarks>Each throws <see cref="BootException"/> for exit code 1.</remarks>
internal sealed class BitnamiScripts(BitnamiVariables variables, TextWriter output)
{
    public const string Server = "run.sh";

    private const string Entrypoint = "entrypoint.sh";

    /// <summary>The job that saves a snapshot is not told how many there are.</summary>
    private const int MostPods = 7;

    private static readonly string[] s_names = [Server, "healthcheck.sh", "prestop.sh", "preupgrade.sh", "snapshot.sh"];

    /// <param name="program">The path by which it was called.</param>
    /// <returns>Null unless that is one of the scripts.</returns>
    public static (string Script, string[] Arguments)? Find(string program, string[] arguments)
    {
        string name = Path.GetFileName(program);
        if (name != Entrypoint)
            return s_names.Contains(name) ? (name, arguments) : null;
        return arguments is not [var first, .. var rest] ? (Server, arguments)
            : Path.GetFileName(first) == "etcd" ? (Server, rest)
            : Find(first, rest) ?? (Server, arguments);
    }

    /// <param name="script">Any but <see cref="Server"/>.</param>
    public Task RunAsync(string script) => script switch
    {
        "healthcheck.sh" => CheckHealthAsync(),
        "preupgrade.sh" => RemoveSurplusAsync(),
        "snapshot.sh" => new SnapshotFolder(variables).AddAsync(TimeProvider.System.GetUtcNow(), SaveSnapshotAsync),
        _ => Task.CompletedTask, // A pod that stops stays a member.
    };

    /// <summary>On loopback, because the pod's name may not resolve yet.</summary>
    private async Task CheckHealthAsync()
    {
        var listening = new Uri(variables.Or("ETCD_LISTEN_CLIENT_URLS", "http://127.0.0.1:2379").Split(',')[0]);
        Uri url = new UriBuilder(listening) { Host = listening.Host == "0.0.0.0" ? "127.0.0.1" : listening.Host, Path = "readyz" }.Uri;
        using TlsPolicy? tls = variables.LoadTls(verifies: false);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = tls?.ClientOptions() ?? new() });
        try
        {
            using HttpResponseMessage response = await http.GetAsync(url);
            if (!response.IsSuccessStatusCode)
                throw new BootException($"not ready: {(await response.Content.ReadAsStringAsync()).Trim()}", "read the pod's log");
        }
        catch (HttpRequestException failure)
        {
            throw new BootException($"not ready: {failure.Message}", "the pod's log says what it waits for");
        }
    }

    /// <summary>Here <c>ETCD_INITIAL_CLUSTER</c> has the pods that stay, with their client URLs.</summary>
    private async Task RemoveSurplusAsync()
    {
        string[] listed = variables["ETCD_INITIAL_CLUSTER"].Split(',', StringSplitOptions.RemoveEmptyEntries);
        string[][] pods = [.. listed.Select(static pod => pod.Split('=', 2))];
        if (pods.Length == 0)
            return; // No replicas means a pause.
        if (pods.Any(static pod => pod is not [_, { Length: > 0 }]))
            throw new BootException("ETCD_INITIAL_CLUSTER is not a list of NAME=URL", "leave that variable to the chart");
        try
        {
            await variables.AsRootAsync([.. pods.Select(static pod => pod[1])], async client =>
            {
                MemberListResponse list = await client.Cluster.ListAsync(isSerializable: false);
                foreach (Member gone in list.Members.Where(member => !pods.Any(pod => IsOf(member, pod[0]))))
                {
                    await RemoveAsync(client, gone.ID);
                    await output.WriteLineAsync($"removed the member {gone.Name} ({gone.ID:x})");
                }
                return true;
            });
        }
        catch (EtcdClientException failure)
        {
            string fix = failure.Is(EtcdError.AuthFailed)
                ? "give root the chart's password with etcdctl user passwd; a restored cluster has that of its snapshot"
                : "repeat the upgrade when the cluster has a quorum";
            throw new BootException(
                $"cannot make the members agree with the replicas: {failure.Message}",
                $"{fix}; if the replicas do not shrink, helm upgrade --no-hooks skips this");
        }

        // One that is joining has no name yet.
        static bool IsOf(Member member, string pod) =>
            member.Name == pod || member.PeerURLs.Any(url => url.Contains($"://{pod}.", StringComparison.Ordinal));
    }

    /// <summary>A cluster removes nobody until its members have been connected for five seconds, as right after a rollout.</summary>
    private static async Task RemoveAsync(EtcdClient client, ulong memberId)
    {
        const int MostAttempts = 15;
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                await client.Cluster.RemoveAsync(memberId);
                return;
            }
            catch (EtcdClientException failure) when (failure.Is(EtcdError.Unhealthy) && attempt < MostAttempts)
            {
                await Task.Delay(TimeSpan.FromSeconds(1));
            }
        }
    }

    /// <summary>From the first pod that has a leader: one that is cut off has old data.</summary>
    private async Task SaveSnapshotAsync(string path)
    {
        for (int pod = 0; pod < MostPods; pod++)
        {
            string host = $"{variables["MY_STS_NAME"]}-{pod}.{variables["ETCD_CLUSTER_DOMAIN"]}";
            string endpoint = $"--endpoints={(variables.UsesTls ? "https" : "http")}://{host}:2379";
            if (await RunEtcdctlAsync(endpoint, "endpoint", "health") && await RunEtcdctlAsync(endpoint, "snapshot", "save", path))
                return;
        }
        throw new BootException(
            "no pod gave a snapshot", $"the first lines of this log say why; it tries {MostPods} pods, even if there are fewer");
    }

    private async Task<bool> RunEtcdctlAsync(params string[] arguments)
    {
        ProcessStartInfo start = Programs.Prepare(Programs.OfThisPackage("etcdctl"), arguments);
        (string Name, string Value)[] settings =
        [
            ("CACERT", variables["ETCD_TRUSTED_CA_FILE"]), ("CERT", variables["ETCD_CERT_FILE"]), ("KEY", variables["ETCD_KEY_FILE"]),
            ("INSECURE_SKIP_TLS_VERIFY", variables.SkipsVerification ? "true" : ""),
            ("USER", variables.RootPassword.Length > 0 ? "root" : ""), ("PASSWORD", variables.RootPassword),
        ];
        foreach ((string name, string value) in settings.Where(static setting => setting.Value.Length > 0))
            start.Environment[$"ETCDCTL_{name}"] = value;
        using Process etcdctl = Process.Start(start)!;
        await etcdctl.WaitForExitAsync();
        return etcdctl.ExitCode == 0;
    }
}
