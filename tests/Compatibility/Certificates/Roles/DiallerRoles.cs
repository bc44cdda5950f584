using System.Net.Sockets;
using Certificates.Generating;
using Certificates.Probing;

namespace Certificates.Roles;

/// <summary>The program has the set-up's files, and dials the probe, which shows the same certificates.</summary>
internal abstract record DiallerRole(string Name, int Stride) : Role(Name, Stride)
{
    protected static string UrlOfProbe(Stage stage, Plan plan) => $"https://{plan.Host}:{stage.ProbePort}";

    protected override Verdict Judge(Stage stage, Material material)
    {
        if (IsShared)
        {
            stage.WritePair(material);
            stage.DropCallers();
        }
        using Socket? caller = stage.Accept();
        using TlsProbe? probe = caller is null ? null : TlsProbe.Serve(caller, material);
        return probe?.Read(1) is not null && material.Describe(probe.Chain) is { } chain
            ? new Verdict($"connects, and sends {chain}", true)
            : new Verdict("does not connect", false);
    }
}

/// <summary>A member whose peers never respond dials them again and again, and reads its certificate anew each time.</summary>
internal sealed record PeerDiallerRole() : DiallerRole("peer dialler", 1)
{
    /// <summary>A member pauses between two dials.</summary>
    public override int Lanes => 4;

    public override string FlagsOf(Plan plan) => plan.Host;

    protected override void Start(Stage stage, Plan plan) => stage.Start("etcd", [
        .. stage.MemberFlags, .. stage.PeerUrls("https", $",b={UrlOfProbe(stage, plan)}"), $"--peer-cert-file={stage.Cert}",
        $"--peer-key-file={stage.Key}", $"--peer-trusted-ca-file={stage.Ca}"]);

    /// <summary>A member that starts asks its peers for their members first. Go would exit if it found a bad file after that.</summary>
    protected override bool IsReady(Stage stage)
    {
        using Socket? caller = stage.Accept();
        using TlsProbe? probe = caller is null ? null : TlsProbe.Serve(caller, Plain);
        return probe?.Read("GET /raft".Length).AsSpan().EndsWith("/raft"u8) == true;
    }
}

internal sealed record EtcdctlRole() : DiallerRole("etcdctl", 12)
{
    protected override void Start(Stage stage, Plan plan) => stage.Start("etcdctl", [
        $"--endpoints={UrlOfProbe(stage, plan)}", $"--cacert={stage.Ca}", $"--cert={stage.Cert}", $"--key={stage.Key}", "--dial-timeout=3m",
        "--command-timeout=3m", "get", "a"]);
}

internal sealed record EtcdctlV2Role() : DiallerRole("etcdctl v2", 50)
{
    public override bool IsPlayedBy(Maker maker) => HasV2(maker);

    protected override void Start(Stage stage, Plan plan) => stage.Start(
        "etcdctl",
        [
            $"--endpoints={UrlOfProbe(stage, plan)}", $"--ca-file={stage.Ca}", $"--cert-file={stage.Cert}", $"--key-file={stage.Key}",
            "--no-sync",
            "--timeout=3m", "--total-timeout=3m", "ls",
        ],
        variables: [("ETCDCTL_API", "2")]);
}

internal sealed record GrpcProxyDiallerRole() : DiallerRole("gRPC proxy dialler", 50)
{
    private static readonly SetUp s_nameless = SetUp.Parse("leaf subject: no common name");

    /// <summary>The proxy rejects a certificate with a common name, which most set-ups have.</summary>
    public override SetUp Adapt(SetUp setUp) =>
        setUp.Has("leaf subject: ") ? setUp : setUp with { Variations = [.. s_nameless.Variations, .. setUp.Variations] };

    protected override void Start(Stage stage, Plan plan) => stage.Start("etcd", [
        "grpc-proxy", "start", $"--endpoints={UrlOfProbe(stage, plan)}", $"--listen-addr=127.0.0.1:{stage.ProxyPort}",
        $"--cacert={stage.Ca}",
        $"--cert={stage.Cert}", $"--key={stage.Key}", "--endpoints-auto-sync-interval=100ms"]);
}

internal sealed record V2ProxyDiallerRole() : DiallerRole("v2 proxy dialler", 50)
{
    public override bool IsPlayedBy(Maker maker) => HasV2(maker);

    protected override void Start(Stage stage, Plan plan) => stage.Start("etcd", [
        .. stage.MemberFlags, "--proxy=on", $"--initial-cluster=b={UrlOfProbe(stage, plan)}", "--proxy-dial-timeout=180000",
        $"--peer-cert-file={stage.Cert}", $"--peer-key-file={stage.Key}", $"--peer-trusted-ca-file={stage.Ca}"]);
}

/// <summary>The client of an S3 bucket. Go's etcd has none, so its <c>etcdctl</c> judges the same server.</summary>
internal sealed record BucketRole() : DiallerRole("bucket", 25)
{
    /// <summary>The client has no certificate, and skips what it cannot read in its CA file.</summary>
    public override SetUp Adapt(SetUp setUp) => base.Adapt(setUp).Without(one =>
        one.Group.Contains(" file ", StringComparison.Ordinal) || one.SpoilsServer || (one.SpoilsCertificate && setUp.Has("trust: ")));

    protected override void Start(Stage stage, Plan plan)
    {
        string url = UrlOfProbe(stage, plan);
        if (stage.Maker.Release is not null)
        {
            stage.Start("etcdctl", [$"--endpoints={url}", $"--cacert={stage.Ca}", "--dial-timeout=3m", "--command-timeout=3m", "get", "a"]);
            return;
        }
        stage.Start("etcdutl", ["archive", "list", "s3://bucket/etcd"], variables:
        [
            ("AWS_ENDPOINT_URL", url), ("AWS_CA_BUNDLE", stage.Ca), ("AWS_REGION", "us-east-1"), ("AWS_ACCESS_KEY_ID", "id"),
            ("AWS_SECRET_ACCESS_KEY", "made-up"), ("AWS_EC2_METADATA_DISABLED", "true"),
        ]);
    }

    protected override Verdict Judge(Stage stage, Material material)
    {
        using Socket? caller = stage.Accept();
        using TlsProbe? probe = caller is null ? null : TlsProbe.Serve(caller, material);
        return probe?.Read(1) is not null ? new Verdict("connects", true) : new Verdict("does not connect", false);
    }
}
