using Certificates.Generating;
using Certificates.Probing;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Certificates.Roles;

/// <summary>The program listens, and the probe calls it with the set-up's certificates.</summary>
internal abstract record ListenerRole(string Name) : Role(Name, 1)
{
    protected static bool Responds(TlsProbe probe) =>
        probe.TryWrite("GET /version HTTP/1.1\r\nHost: etcd\r\n\r\n"u8.ToArray()) && probe.Read(1) is not null;

    /// <returns>The rights that the caller gets; none if it is rejected.</returns>
    protected abstract string[] Call(Stage stage, Material material, IReadOnlyList<Issued> shown);

    protected override Verdict Judge(Stage stage, Material material)
    {
        stage.Write(stage.Crl, stage.FilesOf(material).Crl);
        string[] rights = Call(stage, material, material.Sent);
        string[] again =
            material.Plan.CallsAgain ? [.. Call(stage, material, [material.Sent[0]]).Select(static one => "again " + one)] : [];
        string[] all = [.. rights, .. again];
        return new Verdict(all.Length == 0 ? "rejects" : string.Join(", ", all), rights.Length > 0, all);
    }
}

/// <summary>A member's client port, with authentication on. Each user may read one key, which reveals the caller's user.</summary>
internal sealed record ClientRole() : ListenerRole("client")
{
    public override string FlagsOf(Plan plan) => plan.Allowed == Allowed.Hostname ? $"--client-cert-allowed-hostname={Plan.Hostname}" : "";

    protected override void Start(Stage stage, Plan plan)
    {
        stage.Start("etcd", [
            .. stage.MemberFlags, .. stage.ClientUrls("https"), $"--cert-file={stage.Cert}", $"--key-file={stage.Key}",
            "--client-cert-auth",
            $"--trusted-ca-file={stage.Ca}", $"--client-crl-file={stage.Crl}",
            .. FlagsOf(plan).Split(' ', StringSplitOptions.RemoveEmptyEntries)]);
    }

    protected override bool IsReady(Stage stage)
    {
        if (!Succeed(stage, "KV/Put", [new PutRequest { Key = ByteString.CopyFromUtf8("ready") }]))
            return false;
        string[] names = ["root", .. CertificateVariations.Users];
        Assert.True(
            Succeed(stage, "Auth/UserAdd",
                names.Select(static name => new AuthUserAddRequest { Name = name, Options = new() { NoPassword = true } }))
            && Succeed(stage, "Auth/RoleAdd", names.Select(static name => new AuthRoleAddRequest { Name = name }))
            && Succeed(stage, "Auth/RoleGrantPermission", names.Select(static name =>
                new AuthRoleGrantPermissionRequest { Name = name, Perm = new Permission { Key = ByteString.CopyFromUtf8(name) } }))
            && Succeed(stage, "Auth/UserGrantRole", names.Select(static name => new AuthUserGrantRoleRequest { User = name, Role = name }))
            && Succeed(stage, "Auth/AuthEnable", [new AuthEnableRequest()]),
            stage.Log);
        return true;
    }

    protected override string[] Call(Stage stage, Material material, IReadOnlyList<Issued> shown)
    {
        using TlsProbe probe = TlsProbe.Dial(stage.ClientPort, material, shown, speaksHttp2: true);
        IReadOnlyList<string> users = CertificateVariations.Users;
        bool[]? mayRead = GrpcCalls.Send(
            probe, "KV/Range",
            [.. users.Select(static user => new RangeRequest { Key = ByteString.CopyFromUtf8(user), Serializable = true })]);
        return mayRead is null ? [] : ["admits", .. users.Where((_, index) => mayRead[index]).Select(static user => $"as {user}")];
    }

    private static bool Succeed(Stage stage, string method, IEnumerable<IMessage> requests)
    {
        using TlsProbe probe = TlsProbe.Dial(stage.ClientPort, Plain, Plain.Sent, speaksHttp2: true);
        return GrpcCalls.Send(probe, method, [.. requests])?.All(static one => one) == true;
    }
}

internal sealed record PeerListenerRole() : ListenerRole("peer listener")
{
    public override string FlagsOf(Plan plan) => plan.Allowed switch
    {
        Allowed.CommonName => $"--peer-cert-allowed-cn={Plan.User}",
        Allowed.Hostname => $"--peer-cert-allowed-hostname={Plan.Hostname}",
        _ => "--peer-client-cert-auth",
    };

    protected override void Start(Stage stage, Plan plan)
    {
        stage.Start("etcd", [
            .. stage.MemberFlags, .. stage.PeerUrls("https"), $"--peer-cert-file={stage.Cert}", $"--peer-key-file={stage.Key}",
            "--peer-client-cert-auth", $"--peer-trusted-ca-file={stage.Ca}", $"--peer-crl-file={stage.Crl}", FlagsOf(plan)]);
    }

    protected override string[] Call(Stage stage, Material material, IReadOnlyList<Issued> shown)
    {
        using TlsProbe probe = TlsProbe.Dial(stage.PeerPort, material, shown);
        return Responds(probe) ? ["admits"] : [];
    }
}

internal record GrpcProxyListenerRole(string Name = "gRPC proxy listener") : ListenerRole(Name)
{
    protected override void Start(Stage stage, Plan plan)
    {
        // Go's proxy listens only after it has reached a member.
        stage.Start("etcd", stage.MemberFlags, Maker.Theirs[0]);
        Assert.True(stage.WaitFor(() => Stage.IsListening(stage.ClientPort)), stage.Log);
        stage.Start("etcd", [
            "grpc-proxy", "start", $"--endpoints=127.0.0.1:{stage.ClientPort}", $"--listen-addr=127.0.0.1:{stage.ProxyPort}",
            $"--advertise-client-url=127.0.0.1:{stage.ProxyPort}", $"--cert-file={stage.Cert}", $"--key-file={stage.Key}",
            $"--trusted-ca-file={stage.Ca}", $"--client-crl-file={stage.Crl}", $"--metrics-addr=https://127.0.0.1:{stage.MetricsPort}"]);
    }

    protected override string[] Call(Stage stage, Material material, IReadOnlyList<Issued> shown)
    {
        using TlsProbe probe = TlsProbe.Dial(stage.ProxyPort, material, shown, speaksHttp2: true);
        return GrpcCalls.Send(probe, "") is null ? [] : ["admits"];
    }
}

internal sealed record ProxyMetricsRole() : GrpcProxyListenerRole("gRPC proxy metrics")
{
    protected override string[] Call(Stage stage, Material material, IReadOnlyList<Issued> shown)
    {
        using TlsProbe probe = TlsProbe.Dial(stage.MetricsPort, material, shown);
        return Responds(probe) ? ["admits"] : [];
    }
}

internal sealed record V2ProxyListenerRole() : ListenerRole("v2 proxy listener")
{
    public override bool IsPlayedBy(Maker maker) => HasV2(maker);

    protected override void Start(Stage stage, Plan plan)
    {
        stage.Start("etcd", [
            .. stage.MemberFlags, "--proxy=on", $"--initial-cluster=b=http://127.0.0.1:{stage.ProxyPort}", .. stage.ClientUrls("https"),
            $"--cert-file={stage.Cert}", $"--key-file={stage.Key}", "--client-cert-auth", $"--trusted-ca-file={stage.Ca}",
            $"--client-crl-file={stage.Crl}"]);
    }

    protected override string[] Call(Stage stage, Material material, IReadOnlyList<Issued> shown)
    {
        using TlsProbe probe = TlsProbe.Dial(stage.ClientPort, material, shown);
        return Responds(probe) ? ["admits"] : [];
    }
}
