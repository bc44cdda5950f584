using System.Security.Cryptography.X509Certificates;
using Certificates.Generating;
using Certificates.Oracle;
using Certificates.Probing;
using Certificates.Roles;
using Etcd.Certificates.Names;
using Etcd.Certificates.Verifying;
using Etcd.TestKit;

namespace Certificates;

/// <summary>Changed and re-signed certificates go to our verifier, to a running member, and to the newest Go's standard library.</summary>
public sealed class ChangedCertificateTests
{
    /// <summary>The member reads a new CA file for each chain, which takes longer than all else. It gets one chain in so many.</summary>
    private const int MemberStride = 4;

    private readonly Dictionary<string, int> _counts = new(StringComparer.Ordinal);
    private readonly List<string> _unlisted = [];

    [Fact]
    public void ChangedChains_InEveryRole_AreJudgedAsByGo()
    {
        RealTool.RequirePrivateNetwork();
        using var oracle = new GoOracle();
        using var stage = new Stage(Maker.Ours);
        StartMember(stage);
        int[] seeds = [.. CertificateTests.Seeds("CHANGES", Tier.IsLong ? "1-20000" : "1-2000")];
        foreach (ChangedChain chain in seeds.Select(ChangedChain.FromSeed))
        {
            // Few changes reach the envelope, and OpenSSL would repair some of those.
            bool isShown = chain.Seed % MemberStride == 0 || chain.Story.Contains(nameof(Part.Envelope), StringComparison.Ordinal);
            if (isShown)
                stage.Write(stage.Ca, chain.Material.FilesForUs.Ca);
            GoVerdict go = oracle.Ask(chain.Material, isShown ? stage.ClientPort : 0);
            string? refusal = CompareVerifiers(chain, go);
            if (isShown && go.ReadsTrusted)
                Compare(chain, "member", go.Dial.Length == 0 ? null : refusal ?? go.Dial, go.Caller);
        }
        foreach ((string what, int count) in _counts.OrderBy(static one => one.Key, StringComparer.Ordinal))
            TestContext.Current.TestOutputHelper!.WriteLine($"{what}: {count}");
        Assert.False(stage.HasExited, stage.Log);
        Assert.True(_unlisted.Count == 0, $"{_unlisted.Count} differences; fix them, or add them to ListedDifferences and the manual:\n"
            + string.Join('\n', _unlisted.OrderBy(static one => !one.StartsWith("ADMITS", StringComparison.Ordinal)).Take(30)));
        foreach (string role in seeds.Length < 1000 ? [] : (string[])["caller", "server", "bucket", "member"])
            Assert.True(_counts.GetValueOrDefault($"{role}, both accept") > seeds.Length / 50, $"hardly a chain works for the {role}");
    }

    private static void StartMember(Stage stage)
    {
        var plain = new Material(SetUp.Plain.ToPlan());
        stage.WritePair(plain);
        stage.Write(stage.Ca, plain.FilesForUs.Ca);
        stage.Start("etcd", [
            .. stage.MemberFlags, .. stage.ClientUrls("https"), $"--cert-file={stage.Cert}", $"--key-file={stage.Key}",
            $"--trusted-ca-file={stage.Ca}"]);
        Assert.True(stage.WaitFor(() => Stage.IsListening(stage.ClientPort)), stage.Log);
    }

    /// <returns>Why our verifier rejects the chain of a caller; null if it does not.</returns>
    private string? CompareVerifiers(ChangedChain chain, GoVerdict go)
    {
        Material material = chain.Material;
        byte[] leaf = material.Sent[0].Bytes;
        CertificatePool sent = PoolOf(material.Sent.Skip(1)), trusted = PoolOf(material.Trusted);
        string? Judge(string usage, string? host, bool acceptsCommonName = false) =>
            ChainVerifier.Verify(leaf, sent, trusted, usage, host, DateTime.UtcNow, acceptsCommonName).Refusal?.Message;

        string? caller = Judge(ChainVerifier.ClientUsage, host: null);
        Compare(chain, "caller", caller, go.Caller);
        Compare(chain, "server", Judge(ChainVerifier.ServerUsage, material.Plan.Host), go.Server);
        Compare(chain, "bucket", Judge(ChainVerifier.ServerUsage, material.Plan.Host, acceptsCommonName: true), go.Bucket);
        if (caller is null && go.Caller.Length == 0 && OpenSsl.Reads(leaf) && NamesOf(leaf) is var names && !names.SequenceEqual(go.Names))
            _unlisted.Add($"ADMITS OTHER NAMES, {chain}    ours: {string.Join(", ", names)}\n    Go:   {string.Join(", ", go.Names)}");
        return caller;

        static CertificatePool PoolOf(IEnumerable<Issued> all) => new(all.Select(static one => (ReadOnlyMemory<byte>)one.Bytes));
    }

    /// <summary>The names that the layers above a handshake get.</summary>
    private static string[] NamesOf(byte[] leaf)
    {
        using X509Certificate2 certificate = X509CertificateLoader.LoadCertificate(leaf);
        AlternativeNames names = AlternativeNames.Of(certificate);
        return [CertificateNames.Of(certificate).CommonName, .. names.Dns,
            .. names.Addresses.Select(static address => Convert.ToHexString(address.MapToIPv6().GetAddressBytes()))];
    }

    /// <param name="ours">Our error; null if we accept the chain.</param>
    private void Compare(ChangedChain chain, string role, string? ours, string go)
    {
        string? outcome = (ours, go) switch
        {
            (null, "") => "both accept",
            (not null, not "") => "both reject",
            (not null, "") => ListedDifferences.FindStricter(chain.Material, ours, isMember: role == "member"),
            _ => null,
        };
        if (outcome is null)
            _unlisted.Add($"{(ours is null ? "ADMITS MORE, " : "")}{role}, {chain}    ours: {ours}\n    Go:   {go}");
        string key = $"{role}, {outcome ?? "unlisted"}";
        _counts[key] = _counts.GetValueOrDefault(key) + 1;
    }
}
