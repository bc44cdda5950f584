using Certificates.Generating;
using Certificates.Probing;
using Etcd.TestKit;

namespace Certificates.Roles;

/// <summary>A running member gets the set-up's certificate and key as its own.</summary>
internal sealed record ReloadRole() : Role("server", 1)
{
    protected override void Start(Stage stage, Plan plan) =>
        stage.Start("etcd", [.. stage.MemberFlags, .. stage.ClientUrls("https"), $"--cert-file={stage.Cert}", $"--key-file={stage.Key}"]);

    protected override Verdict Judge(Stage stage, Material material)
    {
        stage.WritePair(material);
        using TlsProbe probe = TlsProbe.Dial(stage.ClientPort, material, []);
        return probe.IsOpen && material.Describe(probe.Chain) is { } chain ? new($"sends {chain}", true) : new("does not serve", false);
    }
}

/// <summary>A member starts with all files of the set-up. The probe and Go's etcdctl call it with the same files.</summary>
internal sealed record StartRole() : Role("start", 25)
{
    /// <summary>3.4.23 cannot limit the version of TLS.</summary>
    public override bool IsPlayedBy(Maker maker) => maker.Release is not { Minor: < 5 };

    protected override void Start(Stage stage, Plan plan) => stage.Start("etcd", [
        .. stage.MemberFlags, .. stage.ClientUrls("https"), $"--cert-file={stage.Cert}", $"--key-file={stage.Key}", "--client-cert-auth",
        $"--trusted-ca-file={stage.Ca}", $"--client-crl-file={stage.Crl}", $"--tls-max-version={(plan.IsTls12 ? "TLS1.2" : "TLS1.3")}",
        $"--listen-metrics-urls=http://127.0.0.1:{stage.MetricsPort}"]);

    protected override Verdict Judge(Stage stage, Material material)
    {
        // Go binds its ports before it has read all files.
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        if (!stage.WaitFor(() => Stage.IsListening(stage.MetricsPort) && IsHealthy(http, stage.MetricsPort)))
            return Verdict.NoStart;
        string? chain = null;
        bool admits = false;
        stage.WaitFor(() =>
        {
            using TlsProbe probe = TlsProbe.Dial(stage.ClientPort, material, material.Sent, speaksHttp2: true);
            (chain, admits) = (material.Describe(probe.Chain), GrpcCalls.Send(probe, "") is not null);
            return true;
        });
        bool servesGo = ServesEtcdctl(stage, material);
        if (stage.HasExited)
            return Verdict.NoStart;
        return new Verdict(
            $"sends {chain ?? "nothing"}; {(admits ? "admits" : "rejects")} the probe; Go's etcdctl {(servesGo ? "works" : "fails")}",
            servesGo, chain is null ? null : admits ? ["admits"] : []);
    }

    private static bool IsHealthy(HttpClient http, int port)
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{port}/health");
            using HttpResponseMessage response = http.Send(request);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private static bool ServesEtcdctl(Stage stage, Material material)
    {
        stage.Write(stage.Ca + ".go", material.FilesForGo.Ca);
        stage.Write(stage.Cert + ".go", material.FilesForGo.Cert);
        stage.Write(stage.Key + ".go", material.FilesForGo.Key);
        ServerProcess etcdctl = stage.Start("etcdctl", [
            $"--endpoints=https://{material.Plan.Host}:{stage.ClientPort}", $"--cacert={stage.Ca}.go", $"--cert={stage.Cert}.go",
            $"--key={stage.Key}.go", "--debug", "--dial-timeout=3m", "--command-timeout=3m", "get", "a"], Maker.Theirs[0]);
        // It would try again until its deadline.
        Wait.Until(() => etcdctl.HasExited || etcdctl.Log.Contains("TRANSIENT_FAILURE", StringComparison.Ordinal), log: () => stage.Log);
        return etcdctl.HasExited && etcdctl.ExitCode == 0;
    }
}
