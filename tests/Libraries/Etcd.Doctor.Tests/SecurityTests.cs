using Etcd.Doctor.Facts;
using Etcd.Doctor.Security;
using Etcd.Protocol.Security;
using Kind = Etcd.Protocol.Security.FileFacts.Types.Kind;
using static Etcd.Protocol.Security.DiskSecret.Types.Kind;

namespace Etcd.Doctor.Tests;

/// <summary>Each fault is given to the second of three members that are set up well.</summary>
public sealed class SecurityTests
{
    private static readonly string[] s_neverSeen = ["own-ca", "gateway", "pod-manifest", "apiserver-tls", "apiserver-encryption"];

    private static readonly Dictionary<string, Action<SecurityFactsResponse>> s_faults = new(StringComparer.Ordinal)
    {
        ["legacy-clients"] = static r => r.Auth.AdmitsLegacyClients = true,
        ["v2-api"] = static r => (r.Auth.ServesV2, r.Auth.V2KeysOpen) = (true, true),
        ["passwords-in-log"] = static r => r.ClusterVersion = "3.4",
        ["client-tls"] = static r => r.Client.IsGenerated = true,
        ["client-cert-auth"] = static r => r.Client.ClientCertAuth = false,
        ["client-auto-tls"] = static r => r.Client.AutoTls = true,
        ["peer-tls peer-verification"] = static r => r.Peer.IsGenerated = true,
        ["peer-cert-auth peer-verification clients-as-peers"] = static r => r.Peer.RequiresCertificate = false,
        ["peer-auto-tls"] = static r => r.Peer.AutoTls = true,
        ["client-cert-auth plain-text"] = static r => r.Client.ListenUrls.Add("http://127.0.0.1:2379"),
        ["peer-cert-auth plain-text clients-as-peers"] = static r => r.Peer.ListenUrls.Add("http://127.0.0.1:2380"),
        ["peer-verification"] = static r => r.Peer.SkipsAddressCheck = true,
        ["cipher-suites"] = static r => r.WeakCipherSuites.Add("TLS_RSA_WITH_AES_128_CBC_SHA"),
        ["own-ca"] = static r => r.Client.Authorities.Add(Certificate("kubernetes", "kubernetes")),
        ["own-ca clients-as-peers"] = static r => r.Peer.TrustedCaFile = "",
        ["clients-as-peers"] = static r => r.Peer.Authorities.Add(Certificate("clients", "clients")),
        ["expiry"] = static r => r.Peer.Authorities[0].NotAfter = Clusters.Now.AddDays(29).ToUnixTimeSeconds(),
        ["data-dir-mode"] = static r => r.Files[0].Mode = Octal("750"),
        ["data-file-mode"] = static r => r.Files[1].Mode = Octal("664"),
        ["data-dir-owner"] = static r => r.Files[1].Group = "root",
        ["pki-owner"] = static r => r.Files[2].Owner = "ann",
        ["certificate-mode"] = static r => r.Files[2].Mode = Octal("646"),
        ["key-mode"] = static r => r.Files[3].Mode = Octal("640"),
        ["audit"] = static r => r.Audit.LostLines = 1,
        ["encryption"] = static r => r.Encryption.PlainFiles = 1,
        ["recovery-key"] = static r => r.Encryption.HasRecoveryKey = false,
        ["stolen-disk"] = static r => r.Disk = new() { SealsKeys = true, Secrets = { new DiskSecret { Kind = TlsKey, Place = "a" } } },
        ["backup"] = static r => r.Backup.Problems.Add("it lags"),
    };

    public static TheoryData<string> Faults => [.. s_faults.Keys];

    [Fact]
    public void Backup_InTheDataDirectory_Fails()
    {
        SecurityReport report = With(static r => r.Backup.Url = $"file://{r.Files[0].Path}/archive");
        Assert.Contains(
            Item(report, "backup").Observations, static seen => seen.Evidence.Contains("is in its data", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("1.1", "run the member from the container image")]
    [InlineData("3.0", "run the member from the container image")]
    [InlineData("3.10", "remove --tls-max-version")]
    public void PostQuantum_NotAccepted_HasTheFixForThatLibrary(string library, string advice)
    {
        SecurityReport report = With(r => (r.Process.OpensslVersion, r.Client.AcceptsPostQuantum) = (library, false));
        Assert.Equal((1, 0), (report.Count(Outcome.Warning), report.Count(Outcome.Failed)));
        Assert.StartsWith(advice, Item(report, "post-quantum").Observations[0].Fix?.Advice, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, Outcome.Passed)]
    [InlineData(2, Outcome.Failed)]
    public void Audit_LostLines_FailItOnlyWhileTheMemberCallsThemRecent(int level, Outcome outcome)
    {
        InspectedMember member = Good(2);
        member.Report!.Audit.LostLines = 1;
        var metrics = MetricSamples.Parse($"etcd_health_check{{check=\"audit-lost-lines\"}} {level}");

        Assert.Equal(outcome, Item(Of(member with { Member = member.Member with { Metrics = metrics } }), "audit").Outcome);
    }

    [Fact]
    public void Audit_OutsideLinux_AdvisesNoFlagThatWouldStopTheStart() => Assert.Equal(
        "run the member on Linux",
        Item(With(static r => (r.Audit, r.Process.IsOutsideLinux) = (null, true)), "audit").Observations[0].Fix?.Advice);

    [Fact]
    public void PasswordPorts_AreClosedByTheChartsValues() => Assert.Contains(
        "passwordSecret", Item(With(static r => r.Client.RequiresCertificate = false), "client-cert-auth").Observations[0].Fix?.Advice,
        StringComparison.Ordinal);

    [Fact]
    public void Report_GoodCluster_PassesAllThatMembersCanKnow()
    {
        SecurityReport report = With(static _ => { });
        Assert.Equal(s_neverSeen, report.Items.Where(static item => item.Outcome != Outcome.Passed).Select(static item => item.Id));
        Assert.Equal((0, 0), (report.Count(Outcome.Failed), report.Gaps.Count));
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public void Report_OneFault_FailsItsItemsOnThatMemberWithAFix(string ids)
    {
        SecurityItem[] failed = [.. With(s_faults[ids]).Items.Where(static item => item.Outcome == Outcome.Failed)];
        Assert.Equal(ids.Split(' '), failed.Select(static item => item.Id));
        Assert.All(failed, static item => Assert.Equal(["m2"], item.Observations[0].Members));
        Assert.All(failed, static item => Assert.NotNull(item.Observations[0].Fix));
    }

    [Fact]
    public void Report_MemberWithoutAReport_LetsOnlyItemsAboutTheClusterPass()
    {
        SecurityReport report = Of(new InspectedMember(Clusters.Dead(Clusters.Member(2))) { Obstacle = "down" });
        Assert.Equal(
            ["authentication", "password-length"],
            report.Items.Where(static item => item.Outcome == Outcome.Passed).Select(static item => item.Id));
        Assert.Equal(["m2"], Assert.Single(report.Gaps).Members);
    }

    [Theory]
    [InlineData("--client-cert-auth", Outcome.Passed)]
    [InlineData("--client-cert-auth --client-cert-auth=false", Outcome.NotChecked)]
    [InlineData("--client-cert-auth --config-file x", Outcome.NotChecked)]
    [InlineData("--peer-client-cert-auth", Outcome.NotChecked)]
    public void Report_FlagOnGosCommandLine_CountsOnlyIfItTakesEffect(string commandLine, Outcome outcome)
    {
        var member = new InspectedMember(Clusters.Member(2))
        {
            CommandLine = commandLine.Split(' '),
            ClientListeners = [new ListenerFacts("https://10.0.0.2:2379") { ServesAnybody = false }],
        };
        Assert.Equal(outcome, Item(Of(member), "client-cert-auth").Outcome);
    }

    [Fact]
    public void Fix_ChangesTheMembersUser_SaysThatItComesLast()
    {
        SecurityReport report = With(static r => (r.Process.User, r.Files[1].Owner) = ("root", "root"));
        Assert.StartsWith("do this last", Item(report, "data-dir-owner").Observations[0].Fix?.Advice, StringComparison.Ordinal);
    }

    [Fact]
    public void Fix_OwnerOfTheData_IncludesTheAuditLogsState()
    {
        Fix? fix = Item(With(s_faults["data-dir-owner"]), "data-dir-owner").Observations.Select(static seen => seen.Fix).First();
        Assert.EndsWith("/audit", fix?.Command, StringComparison.Ordinal);
    }

    [Fact]
    public void Fix_KeyThatTheMemberReadsThroughItsGroup_GivesItTheKeyFirst()
    {
        SecurityReport report =
            With(static r => (r.Files[3].Mode, r.Files[3].Owner, r.Files[3].Path) = (Octal("640"), "root", "/etc/a b/key"));
        Observation seen = Item(report, "key-mode").Observations[0];
        string key = OperatingSystem.IsWindows() ? "\"/etc/a b/key\"" : "'/etc/a b/key'";
        Assert.Equal(($"chown etcd {key} && chmod 600 {key}", "10.0.0.2"), (seen.Fix!.Command, Assert.Single(seen.Machines)));
    }

    [Fact]
    public void Fix_Setting_IsACommandOnlyWhereTheVariableWouldCount()
    {
        Assert.Equal(
            "mkdir -p /etc/etcd && (umask 077 && printf '%s\\n' '' ETCD_AUTO_TLS=false >>/etc/etcd/etcd.conf) && etcd check "
                + "&& systemctl restart etcd",
            FixOf(static _ => { }).Command);
        const string InTurn = "; restart one member at a time, when `etcdctl member ok-to-stop NAME` allows it";
        Assert.Equal(
            ("restart the member with --auto-tls=false" + InTurn, ""), Words(FixOf(static process => process.Flags.Add("auto-tls"))));
        Assert.Equal(
            ("set \"auto-tls: false\" under client-transport-security in /e.yaml and restart the member" + InTurn, ""),
            Words(FixOf(static process => process.ConfigFile = "/e.yaml")));

        static (string, string) Words(Fix fix) => (fix.Advice, fix.Command);

        static Fix FixOf(Action<ProcessFacts> change) => Item(With(r =>
        {
            r.Client.AutoTls = true;
            change(r.Process);
        }), "client-auto-tls").Observations[0].Fix!;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Fix_WhileAMemberIsDown_RestartsNoMemberThatTheQuorumNeeds(bool isLearnerDown)
    {
        InspectedMember first = Good(1), down = new(Clusters.Dead(Clusters.Member(4)) with { IsLearner = isLearnerDown });
        first.Report!.Client.AutoTls = true;

        Fix fix = FirstFix("client-auto-tls", first, Good(2), Good(3), down);

        Assert.Equal(isLearnerDown, fix.Command.Length > 0);
        Assert.Equal(!isLearnerDown, fix.Advice.StartsWith("first bring back m4", StringComparison.Ordinal));
    }

    [Fact]
    public void Fix_KeyThatOtherMembersHave_IsCopiedAndNotMadeAgain()
    {
        Assert.StartsWith("copy the key of m1", Advice("encryption", static r => r.Encryption = null), StringComparison.Ordinal);
        Assert.StartsWith("copy the public recovery key of m1", Advice("recovery-key", s_faults["recovery-key"]), StringComparison.Ordinal);

        static string Advice(string id, Action<SecurityFactsResponse> fault) => Item(With(fault), id).Observations[0].Fix!.Advice;
    }

    [Fact]
    public void Fix_EncryptionBesideGosEtcd_DoesNotRestartTheMemberIntoARejection()
    {
        InspectedMember first = Good(1);
        first.Report!.Encryption = null;

        Assert.Equal("", FirstFix("encryption", first, new(Clusters.Member(2)), new(Clusters.Member(3))).Command);
    }

    [Fact]
    public void Fix_SharedAuthority_AdmitsEveryMemberByName() => Assert.Contains(
        " ETCD_PEER_CERT_ALLOWED_CN=m1,m2,m3 ", Item(With(s_faults["clients-as-peers"]), "clients-as-peers").Observations[0].Fix!.Command,
        StringComparison.Ordinal);

    [Theory]
    [InlineData(0, 31, Outcome.Passed)]
    [InlineData(0, 29, Outcome.Failed)]
    [InlineData(1, 31, Outcome.Failed)]
    public void Expiry_MemberThatRenews_DependsOnItsRenewalAndItsCompanysCertificate(int failing, int daysLeft, Outcome expected)
    {
        InspectedMember second = Good(2);
        second.Report!.Peer.Certificates[0].NotAfter = Clusters.Now.AddMinutes(1).ToUnixTimeSeconds();
        MemberFacts renewing = second.Member with
        {
            Metrics = MetricSamples.Parse($$"""
                etcd_pki_renewal_failing {{failing}}
                etcd_expiry_timestamp_seconds{what="company-certificate"} {{Clusters.Now.AddDays(daysLeft).ToUnixTimeSeconds()}}
                """),
        };
        Assert.Equal(expected, Item(Of(second with { Member = renewing }), "expiry").Outcome);
    }

    [Fact]
    public void Fix_ForAPod_NeedsNoShellInIt()
    {
        InspectedMember pod = Good(2) with { Member = Clusters.Member(2) with { Machine = "m2.peers.shop.svc" } };
        (pod.Report!.Files[3].Mode, pod.Report.Audit.Problem) = (Octal("640"), "no space left on device");

        SecurityReport report = Of(pod);

        Fix ofKey = Item(report, "key-mode").Observations[0].Fix!;
        Assert.Equal("", ofKey.Command);
        Assert.Contains("the chart's values", ofKey.Advice, StringComparison.Ordinal);
        Assert.EndsWith("shop logs m2 --tail=50", Item(report, "audit").Observations[0].Fix!.Command, StringComparison.Ordinal);
    }

    private static Fix FirstFix(string id, params InspectedMember[] members) =>
        Item(SecurityReport.Of(new SecurityFacts { AskedAt = Clusters.Now, Members = members }, ["etcdctl"], []), id).Observations[0].Fix!;

    private static SecurityItem Item(SecurityReport report, string id) => report.Items.Single(item => item.Id == id);

    private static SecurityReport With(Action<SecurityFactsResponse> change)
    {
        InspectedMember second = Good(2);
        change(second.Report!);
        return Of(second);
    }

    private static SecurityReport Of(InspectedMember second) =>
        SecurityReport.Of(
            new SecurityFacts { AskedAt = Clusters.Now, IsAuthEnabled = true, Members = [Good(1), second, Good(3)] }, ["etcdctl"], []);

    private static InspectedMember Good(ulong id) => new(Clusters.Member(id))
    {
        Report = new SecurityFactsResponse
        {
            ClusterVersion = "3.7",
            Process = new ProcessFacts { User = "etcd", IsPackagedService = true, OpensslVersion = "3.5" },
            Client = Tls(Certificate($"m{id}", "clients"), "clients", "peers"),
            Peer = Tls(Certificate($"m{id}", "peers"), "peers"),
            Auth = new AuthFacts { Enabled = true },
            Files = { File(Kind.DataDirectory, "700"), File(Kind.DataFile, "600"), File(Kind.Certificate, "644"), File(Kind.Key, "400") },
            Audit = new AuditFacts { Path = "-" },
            Encryption = new EncryptionFacts { HasRecoveryKey = true },
            Disk = new DiskFacts(),
            Backup = new BackupFacts { IsRestorable = true },
        },
    };

    private static TlsFacts Tls(LoadedCertificate own, params string[] authorities) => new()
    {
        ListenUrls = { "https://0.0.0.0:1" },
        TrustedCaFile = "ca.pem",
        ClientCertAuth = true,
        RequiresCertificate = true,
        AcceptsPostQuantum = true,
        Certificates = { own },
        Authorities = { authorities.Select(static name => Certificate(name, name)) },
    };

    private static LoadedCertificate Certificate(string name, string issuer) => new()
    {
        CommonName = name,
        Subject = name,
        Issuer = issuer,
        PublicKeySha256 = name,
        NotAfter = Clusters.Now.AddDays(31).ToUnixTimeSeconds(),
    };

    private static FileFacts File(Kind kind, string mode) =>
        new() { Kind = kind, Path = $"/{kind}", Mode = Octal(mode), Owner = "etcd", Group = "etcd" };

    private static uint Octal(string mode) => Convert.ToUInt32(mode, 8);
}
