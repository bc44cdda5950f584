using System.Collections.Concurrent;
using Certificates.Generating;
using Certificates.Roles;
using Etcd.TestKit;

namespace Certificates;

public sealed class CertificateTests
{
    private const int RolesAtOnce = 4;

    /// <summary>Callers that we have admitted and Go has not, and that few seeds draw.</summary>
    private static readonly string[] s_onceAdmitted =
    [
        "leaf names: another address", "root key: Ed25519; leaf signature: NULL added or left out", "leaf key: Ed448", "leaf key: RsaPss",
        "chain depth: one intermediate; use again: with the leaf alone", "chain extra: the root; crl lists: what is trusted",
        "leaf version: 1 with extensions; use flag: allowed host name", "middle name constraints: in the wrong order",
        "leaf signature: an unused bit", "leaf signature: a digest as its algorithm", "middle key: RSA with the exponent 1",
        "leaf extension: where the issuer is, with an umlaut",
    ];

    /// <summary>The same for the servers that a client has accepted, and two that a bucket's client must accept.</summary>
    private static readonly string[] s_onceAccepted =
    [
        "leaf subject: a host name; leaf names: none; root name constraints: the domains; use host: localhost",
        "leaf extension: where the issuer is, with an umlaut",
        "middle key: RSA with the exponent 1", "chain extra: a stranger with a negative serial",
        "leaf subject: a host name; leaf names: none; middle name constraints: another domain; use host: localhost",
        "leaf subject: a host name; leaf version: 1 with extensions; root name constraints: another domain; use host: localhost",
    ];

    [Fact]
    public void SetUps_InEveryRole_AreJudgedAsByGo()
    {
        RealTool.RequirePrivateNetwork();
        var roles = new ConcurrentQueue<Role>((Variable("ROLES")?.Split(',').Select(static name => Role.All.Single(one => one.Name == name))
            ?? Role.All)
            .Where(static role => role.IsPlayedBy(Maker.Theirs[0])));
        var shrinkLimit = TimeSpan.FromSeconds(int.Parse(Variable("SHRINK_SECONDS") ?? "180", provider: null));
        ITestOutputHelper output = TestContext.Current.TestOutputHelper!;
        Outcome[] found = [.. Threads.Run(Enumerable.Range(0, RolesAtOnce), _ =>
        {
            var own = new List<Outcome>();
            while (roles.TryDequeue(out Role? role))
                own.AddRange(new Search(role, shrinkLimit, output.WriteLine).Run(SetUpsOf(role)));
            return own;
        }).SelectMany(static own => own)];
        Assert.True(found.Length == 0,
            $"fix these, or add them to ListedDifferences and the manual:\n{string.Join('\n', found.AsEnumerable())}");
    }

    [Fact]
    public void ListedDifferences_AreRowsOfTheManual()
    {
        string[] lines = File.ReadAllLines(Path.Combine(Golden.Root, "../../docs/compat/security.md"));
        string topics = string.Join('\n', lines.Select(static line => line.Split('|').ElementAtOrDefault(1)));
        Assert.All(ListedDifferences.Rows, row => Assert.Contains(row, topics, StringComparison.Ordinal));
    }

    [Fact]
    public void FromSeed_TheSameSeed_GivesTheSetUpThatAReportNames() => Assert.All(
        Enumerable.Range(1, 100), static seed =>
            Assert.Equal(SetUp.FromSeed(seed).Variations, SetUp.Parse($"{SetUp.FromSeed(seed)}").Variations));

    /// <param name="usual">A range such as <c>1-200</c>, which the variable replaces.</param>
    internal static IEnumerable<int> Seeds(string variable, string usual)
    {
        int[] ends = [.. (Variable(variable) ?? usual).Split('-').Select(static one => int.Parse(one, provider: null))];
        return Enumerable.Range(ends[0], ends[^1] - ends[0] + 1);
    }

    private static IEnumerable<SetUp> SetUpsOf(Role role)
    {
        if (Variable("SETUPS") is { } given)
            return given == "each" ? SetUp.Catalog.Select(static one => SetUp.Parse(one.Name)) : given.Split('|').Select(SetUp.Parse);
        int[] seeds = [.. Seeds("SEEDS", Tier.IsLong ? "1-2000" : "1-200")];
        // Roles with the same stride take different seeds.
        IEnumerable<SetUp> drawn = seeds.Where(seed =>
            seeds.Length == 1 || (seed + role.Name.Length) % role.Stride == 0).Select(SetUp.FromSeed);
        string[] named = role switch
        {
            ListenerRole => s_onceAdmitted,
            EtcdctlRole or BucketRole => s_onceAccepted,
            StartRole => ["leaf extension: where the issuer is, with an umlaut; root extension: where OCSP is, with an umlaut"],
            _ => [],
        };
        return drawn.Concat(named.Select(SetUp.Parse));
    }

    private static string? Variable(string name) =>
        Environment.GetEnvironmentVariable("ETCD_CERTIFICATE_" + name) is { Length: > 0 } value ? value : null;
}
