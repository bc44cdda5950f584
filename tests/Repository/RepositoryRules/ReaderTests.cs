using System.Text.RegularExpressions;

namespace RepositoryRules;

/// <summary>What a user names or sends is read through <c>InputLimit</c> (docs/reference/limits.md#input).</summary>
public sealed class ReaderTests
{
    private const string Unbounded =
        @"\bFile\.Read(All\w+|Lines\w*)\(|\.ReadToEnd(Async)?\((\w*[cC]ancel\w*|_\w+\.\w+)?\)|(\bIn|[iI]nput)\.CopyTo(Async)?\(";

    /// <summary>The sources that read without a limit, by the reason why they need none.</summary>
    private static readonly Dictionary<string, string[]> s_exempt = new()
    {
        ["the kernel or the system's administrator keeps the file"] =
        [
            "apps/etcd/Program.cs", "src/services/Etcd.Api/Health/ConditionMetrics.cs", "src/services/Etcd.Api/Http/MemoryReport.cs",
            "src/transport/Etcd.Client/Connections/EndpointAddress.cs", "src/base/Etcd.Foundation/Diagnostics/",
            "src/base/Etcd.Foundation/Metrics/",
            "src/base/Etcd.Foundation/Platform/", "src/hosting/Etcd.Hosting/Configuration/DefaultHost.cs",
            "src/member/Etcd.Kubernetes/Api/ApiConnection.cs",
            "src/base/Etcd.Networking/Dns/DnsClient.cs", "src/base/Etcd.Settings/CredentialTool.cs", "src/base/Etcd.Settings/UnitFiles.cs",
        ],
        ["one of our programs has written it, under a name that no user chooses"] =
        [
            "apps/etcd/Bitnami/MembershipFiles.cs", "apps/etcd/Commands/Rehearse/ServersOnCopy.cs", "apps/etcd/Commands/Secret/",
            "apps/etcd/Commands/Check/ServiceVerdict.cs", "apps/etcd/Commands/Check/TrialProcess.cs",
            "apps/etcdutl/Restore/RestoredMember.cs",
            "src/member/Etcd.Enrollment/Sealing/RootKeyLink.cs", "src/hosting/Etcd.Hosting/Restarting/UnitStamps.cs",
        ],
        ["it is in memory already"] =
        [
            "apps/etcdctl/Pki/DepotCommands.cs", "src/storage/Etcd.Archive.Stores/S3/WebTokenTrimmer.cs",
            "src/base/Etcd.Foundation/Files/TextFile.cs",
        ],
        ["only the build for tests has it"] = ["src/base/Etcd.Foundation/FailPoints/Control/"],
    };

    [Fact]
    public void Source_ReadsNothingWholeWithoutALimit() => Assert.DoesNotContain(
        Matching(Unbounded), static path => !Exempt().Any(each => path.StartsWith(each, StringComparison.Ordinal)));

    [Fact]
    public void Yaml_HasOneReader() =>
        Assert.Equal(["src/base/Etcd.Settings/YamlItem.cs"], Matching(@"new Parser\(|YamlStream|Deserializer"));

    /// <summary>The framework also reads the names in a certificate of version 1, which our verifier has not checked.</summary>
    [Fact]
    public void AlternativeNames_HaveOneReader() =>
        Assert.Empty(Matching(@"X509SubjectAlternativeNameExtension|MatchesHostname\(|EnumerateDnsNames\("));

    /// <summary>The framework's object only carries a certificate through a handshake.</summary>
    [Fact]
    public void Handshakes_TakeNoExtensionOrVerdictFromTheFramework() => Assert.DoesNotContain(
        Matching(@"X509\w+Extension\b|\.Extensions\[|SslPolicyErrors\.|CertificateReader\."),
        static path => path.Split('/')[1] is "Etcd.Tls" or "Etcd.Networking" or "Etcd.Archive.Stores" or "Etcd.Http" or "Etcd.Api"
            && !path.EndsWith("SelfSignedFiles.cs", StringComparison.Ordinal));

    private static IEnumerable<string> Exempt() => s_exempt.Values.SelectMany(static paths => paths);

    private static string[] Matching(string pattern) =>
    [
        .. Repository.Sources("src").Concat(Repository.Sources("apps"))
            .Where(path => Regex.IsMatch(File.ReadAllText(path), pattern, RegexOptions.None, TimeSpan.FromSeconds(10)))
            .Select(static path => Repository.WithSlashes(Path.GetRelativePath(Repository.Root, path))),
    ];
}
