using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Pki.Cluster;
using Etcd.Pki.Text;
using Etcd.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Pki.Tests.Cluster;

public sealed class CaRotationTests : IDisposable
{
    private static readonly TimeSpan s_life = TimeSpan.FromDays(3650);

    private readonly TempDirectory _folder = new();
    private readonly FakeTimeProvider _clock = new(TestAuthority.Today);
    private readonly ClusterPlan _plan;

    public CaRotationTests()
    {
        _plan = new ClusterPlan { Members = ClusterMember.ParseList("a=10.0.0.1,b=10.0.0.2/b.example"), Directory = _folder.Path };
        new ClusterSetup(_clock, PkiLog.Silent).Apply(_plan);
        _clock.Advance(TimeSpan.FromDays(1)); // The new authority has a name of its own.
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Stages_InOrder_EveryPairIsTrustedAtEveryMoment()
    {
        string[] before = Keys();
        AssertAllTrusted();
        Rotation().TrustBoth(KeySpec.Default, s_life);
        Assert.Equal(RotationStage.TrustBoth, Rotation().Completed);
        AssertAllTrusted();
        Rotation().Reissue(s_life);
        Assert.Equal(RotationStage.Reissued, Rotation().Completed);
        AssertAllTrusted();
        Rotation().DropOld();
        Assert.Equal(RotationStage.None, Rotation().Completed);
        AssertAllTrusted();
        var layout = new ClusterLayout(_folder.Path);
        Assert.Equal(File.ReadAllText(layout.Authority.Certificate), File.ReadAllText(layout.ClientTrustFile));
        Assert.Equal(File.ReadAllText(layout.PeerAuthority.Certificate), File.ReadAllText(layout.PeerTrustFile("a")));
        Assert.False(File.Exists(layout.NextAuthority.Certificate));
        Assert.Equal(2, Directory.GetFiles(layout.AuthorityFolder, "old-*-key.pem").Length);
        Assert.Equal(before, Keys()); // Members keep their keys.
        Assert.All(new ClusterSetup(_clock, PkiLog.Silent).Apply(_plan), static action => Assert.Equal(SetupOutcome.Kept, action.Outcome));
    }

    [Fact]
    public void Program_WithTheFirstCa_AcceptsTheMembersAfterTwoRotationsAndARenewal_UntilRetire()
    {
        string first = Bundle();
        Rotate();
        string second = Bundle();
        Rotate();
        new ClusterSetup(_clock, PkiLog.Silent).Apply(_plan with { IsForced = true });
        Assert.Equal((true, true, true), (Accepts(first), Accepts(second), Accepts(Bundle())));

        Rotation().Retire(s_life);

        Assert.Equal((false, false, true), (Accepts(first), Accepts(second), Accepts(Bundle())));
        Assert.Empty(Rotation().Retire(s_life));
    }

    [Fact]
    public void Rotation_ForStolenKeys_LeavesNoTrustInAnyEarlierCa()
    {
        string first = Bundle();
        Rotate();
        string second = Bundle();
        Rotation().TrustBoth(KeySpec.Default, s_life);
        new CaRotation(_folder.Path, _clock, PkiLog.Silent) { EndsOldTrust = true }.Reissue(s_life);
        Rotation().Reissue(s_life);
        Rotation().DropOld();
        Assert.Equal((false, false, true), (Accepts(first), Accepts(second), Accepts(Bundle())));
    }

    [Fact]
    public void Stage2_WithACaThatCannotCrossSign_LeavesTheServersUntilRetire()
    {
        var layout = new ClusterLayout(_folder.Path);
        using PrivateKey key = PrivateKeyReader.Read(File.ReadAllText(layout.Authority.Key));
        using X509Certificate2 ca = CertificateReader.ReadOne(Bundle());
        File.WriteAllText(
            layout.Authority.Certificate,
            ClusterCertificates.SelfSign(SubjectName.FromDer(ca.SubjectName),
                key, signsCas: false, new DateTimeOffset(ca.NotBefore), new DateTimeOffset(ca.NotAfter)));
        string first = File.ReadAllText(layout.Authority.Certificate);
        Rotation().TrustBoth(KeySpec.Default, s_life);

        Rotation().Reissue(s_life);

        Assert.Equal((true, true, RotationStage.TrustBoth), (Accepts(first), Rotation().WaitsForRetire, Rotation().Completed));
        Assert.Contains("pki retire", Assert.Throws<PkiException>(() => Rotation().DropOld()).Fix, StringComparison.Ordinal);
        Rotation().Retire(s_life);
        Rotation().DropOld();
        Assert.Equal((false, true), (Accepts(first), Accepts(Bundle())));
    }

    [Fact]
    public void Removal_OfAMember_DoesNotRevokeTheCrossSignedCa()
    {
        Rotate();
        new ClusterSetup(_clock, PkiLog.Silent).Apply(_plan with { Members = [_plan.Members[0]] });
        Assert.DoesNotContain(CertificateReader.ReadAll(File.ReadAllText(_folder.Combine("ca/revoked.pem"))), CertificateUsage.IsAuthority);
    }

    [Fact]
    public void Key_OfAClient_IsPkcs8() =>
        Assert.StartsWith("-----BEGIN PRIVATE KEY-", File.ReadAllText(_folder.Combine("client/client-key.pem")), StringComparison.Ordinal);

    [Fact]
    public void Stages_Repeated_ChangeNothing()
    {
        Twice(static rotation => rotation.TrustBoth(KeySpec.Default, s_life));
        Twice(static rotation => rotation.Reissue(s_life));
        Rotation().DropOld();
        Assert.Throws<PkiException>(() => Rotation().DropOld());
        AssertAllTrusted();

        void Twice(Action<CaRotation> stage)
        {
            stage(Rotation());
            Dictionary<string, string> once = Contents();
            stage(Rotation());
            Assert.Equal(once, Contents());
        }
    }

    [Fact]
    public void Stages_OutOfOrder_AreRefused()
    {
        Assert.NotEmpty(Assert.Throws<PkiException>(() => Rotation().Reissue(s_life)).Fix);
        Assert.NotEmpty(Assert.Throws<PkiException>(() => Rotation().DropOld()).Fix);
        Rotation().TrustBoth(KeySpec.Default, s_life);
        Assert.NotEmpty(Assert.Throws<PkiException>(() => Rotation().DropOld()).Fix);
        Assert.Contains("rotated", Assert.Throws<PkiException>(() => new ClusterSetup(_clock, PkiLog.Silent).Apply(_plan)).Message, StringComparison.Ordinal);
    }

    // A stage writes its files one after the other; after a power cut some have their new contents and some their old.
    // From any such mixture of files that are rewritten in place, the stage, repeated, must reach the same end.
    [Theory]
    [InlineData(1)]
    [InlineData(2, Explicit = true)]
    public void Stage_InterruptedBetweenAnyTwoFiles_IsFinishedByRepeating(int stage)
    {
        if (stage == 2)
            Rotation().TrustBoth(KeySpec.Default, s_life);
        Dictionary<string, string> before = Contents();
        Run(stage);
        Dictionary<string, string> after = Contents();
        string[] rewritten = [.. after.Keys.Where(static path => !path.Contains("/ca/issued/", StringComparison.Ordinal))
            .Where(path => before.TryGetValue(path, out string? old) && old != after[path]).Order(StringComparer.Ordinal)];
        Assert.NotEmpty(rewritten);
        for (int mixture = 0; mixture < 1 << rewritten.Length; mixture++)
        {
            for (int i = 0; i < rewritten.Length; i++)
                File.WriteAllText(rewritten[i], (mixture >> i & 1) == 0 ? before[rewritten[i]] : after[rewritten[i]]);
            AssertAllTrusted();
            Run(stage);
            Assert.Equal((RotationStage)stage, Rotation().Completed);
            AssertAllTrusted();
        }
    }

    [Fact]
    public void Stage3_InterruptedAtEveryRename_IsFinishedByRepeating()
    {
        Rotation().TrustBoth(KeySpec.Default, s_life);
        Rotation().Reissue(s_life);
        var layout = new ClusterLayout(_folder.Path);
        (string From, string To)[] renames =
        [
            .. Renames(layout.PeerAuthority, new PairPath(Path.Combine(layout.AuthorityFolder, "next-peer"))),
            .. Renames(layout.Authority, layout.NextAuthority),
        ];
        Dictionary<string, string> start = Contents();
        Rotation().DropOld();
        Dictionary<string, string> end = Contents();
        for (int done = 0; done < renames.Length; done++)
        {
            foreach (string path in Directory.GetFiles(layout.AuthorityFolder))
                File.Delete(path);
            foreach ((string path, string text) in start)
                File.WriteAllText(path, text);
            for (int i = 0; i < done; i++)
                File.Move(renames[i].From, renames[i].To);
            Rotation().DropOld();
            Assert.Equal(end, Contents());
        }

        (string, string)[] Renames(PairPath current, PairPath next)
        {
            using X509Certificate2 old = CertificateReader.ReadOne(File.ReadAllText(current.Certificate));
            var archive = new PairPath(Path.Combine(layout.AuthorityFolder, $"old-{old.SerialNumber}"));
            return [(current.Key, archive.Key), (current.Certificate, archive.Certificate), (next.Key, current.Key),
                (next.Certificate, current.Certificate)];
        }
    }

    [Fact]
    public void Stage1_InterruptedAfterTheKey_UsesThatKey()
    {
        var layout = new ClusterLayout(_folder.Path);
        using PrivateKey key = PrivateKey.Generate(KeySpec.Default);
        File.WriteAllText(layout.NextAuthority.Key, key.ToPem());
        Rotation().TrustBoth(KeySpec.Default, s_life);
        Assert.Equal(key.ToPem(), File.ReadAllText(layout.NextAuthority.Key));
    }

    [Fact]
    public void Completed_NoSetup_IsRefused()
    {
        using var empty = new TempDirectory();
        Assert.Throws<PkiException>(() => new CaRotation(empty.Path, _clock, PkiLog.Silent).Completed);
    }

    private CaRotation Rotation() => new(_folder.Path, _clock, PkiLog.Silent);

    private string Bundle() => File.ReadAllText(new ClusterLayout(_folder.Path).ClientTrustFile);

    private void Rotate()
    {
        Run(1);
        Run(2);
        Rotation().DropOld();
    }

    // By Go's rules, as a program that has loaded that bundle.
    private bool Accepts(string bundle)
    {
        IReadOnlyList<X509Certificate2> sent = CertificateReader.ReadAll(File.ReadAllText(_folder.Combine("a/ssl/server.pem")));
        return ChainVerifier.Verify(
            sent[0].RawData, new CertificatePool(sent.Skip(1)), new CertificatePool(CertificateReader.ReadAll(bundle)),
            ChainVerifier.ServerUsage, "10.0.0.1", _clock.GetUtcNow().UtcDateTime).Refusal is null;
    }

    private void Run(int stage)
    {
        if (stage == 1)
            Rotation().TrustBoth(KeySpec.Default, s_life);
        else
            Rotation().Reissue(s_life);
    }

    // Whatever mixture of old and new files the machines have: every pair must be trusted wherever it is shown.
    private void AssertAllTrusted()
    {
        var layout = new ClusterLayout(_folder.Path);
        foreach (string file in layout.TrustFiles().Concat(layout.FindMembers().Select(layout.PeerTrustFile)))
        {
            IReadOnlyList<X509Certificate2> trusted = CertificateReader.ReadAll(File.ReadAllText(file));
            foreach (PairPath pair in layout.FindMembers().SelectMany(member => new[] { layout.Server(member), layout.Peer(member) })
                .Concat(layout.Clients()))
            {
                bool isPeer = pair.BasePath.EndsWith("/peer", StringComparison.Ordinal);
                if (isPeer ? file == layout.ClientTrustFile : file.EndsWith("/peer-ca.pem", StringComparison.Ordinal))
                    continue;
                using X509Certificate2 certificate = CertificateReader.ReadAll(File.ReadAllText(pair.Certificate))[0];
                Assert.True(trusted.Any(ca => CertificateSignature.IsSignedBy(certificate, ca)), $"{file} does not trust {pair.Certificate}");
            }
        }
    }

    private string[] Keys() => [.. Contents().Where(static file => file.Key.EndsWith("-key.pem", StringComparison.Ordinal) && !file.Key.Contains("/ca/", StringComparison.Ordinal)).OrderBy(static file => file.Key, StringComparer.Ordinal).Select(static file => file.Value)];

    private Dictionary<string, string> Contents() =>
        Directory.GetFiles(_folder.Path, "*.pem", SearchOption.AllDirectories)
            .ToDictionary(static path => path, File.ReadAllText, StringComparer.Ordinal);
}
