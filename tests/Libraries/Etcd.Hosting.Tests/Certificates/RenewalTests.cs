using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Names;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Clients;
using Etcd.Enrollment.Renewing;
using Etcd.Enrollment.Rotating;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;
using Etcd.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Hosting.Tests.Certificates;

/// <summary>A member's files under a clock that the test sets.</summary>
public sealed class RenewalTests : IDisposable
{
    private const ulong Id = 0xabc;

    private static readonly TimeSpan s_life = TimeSpan.FromDays(90);

    private readonly TempDirectory _folder = new();
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly MemberCertificates _files;
    private readonly CertificateKeeper _keeper;

    public RenewalTests()
    {
        var authority = ClusterAuthority.Create(_clock);
        AuthorityFolder.Write(CaFolder, authority, ManagedFiles.Real);
        _files = MemberCertificates.InLayout(new ClusterLayout(_folder.Path), "a", ["10.0.0.1", "a.example"], ["10.0.0.1"]);
        _files.Ensure(new CertificateIssuer(authority, s_life, _clock), Id);
        _keeper = NewKeeper();
    }

    private string CaFolder => _folder.Combine("ca");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Certificates_AreRenewedBetweenHalfAndFourFifthsOfTheirLife_ForTheSameKeysAndNames()
    {
        string[] keys = [.. _files.Pairs.Select(static pair => File.ReadAllText(pair.KeyFile))];
        DateTimeOffset start = _clock.GetUtcNow();
        CheckAt(start + s_life * 0.499);
        Assert.Equal(0, _keeper.Renewals);

        CheckAt(start + s_life * 0.801);

        Assert.Equal(3, _keeper.Renewals);
        AssertAllAreNew();
        Assert.Equal(keys, _files.Pairs.Select(static pair => File.ReadAllText(pair.KeyFile)));
        Assert.Equal(["10.0.0.1", "a.example"], AlternativeNames.Of(_files.Server.ReadCertificate()!).ToHosts());
        Assert.Equal(Holder.Operator(Id), Holder.Of(_files.Pairs[^1].ReadCertificate()!));
    }

    [Fact]
    public void Start_LongAfterExpiry_RenewsAllBeforeTheIdIsKnown()
    {
        _clock.Advance(s_life * 5);
        NewKeeper().Check();
        AssertAllAreNew();
        Assert.Equal(Holder.Member("a", Id), Holder.Of(_files.Peer.ReadCertificate()!));
    }

    [Fact]
    public void Clock_ThatWasAhead_LeavesNoCertificateFromTheFuture()
    {
        DateTimeOffset right = _clock.GetUtcNow().AddDays(1);
        CheckAt(right.AddYears(2));
        CheckAt(right);
        AssertAllAreNew();
    }

    [Theory]
    [InlineData(-40)]
    [InlineData(40)]
    public void Clock_OutsideTheLifeOfTheCa_ReplacesNothingAndIsReported(int years)
    {
        DateTimeOffset right = _clock.GetUtcNow();
        CheckAt(right.AddYears(years));
        Assert.Contains("timedatectl", _keeper.Failure!.Fix, StringComparison.Ordinal);
        CheckAt(right);
        Assert.Equal((0, null), (_keeper.Renewals, _keeper.Failure));
    }

    [Fact]
    public void Id_ThatHasChanged_GoesIntoEveryCertificate()
    {
        _keeper.Check(memberId: 7);
        Assert.All(_files.Pairs, static pair => Assert.Equal(7UL, Holder.Of(pair.ReadCertificate()!).MemberId));
    }

    [Fact]
    public void File_ThatCannotBeWritten_IsReportedUntilItCanAndDelaysNoOther()
    {
        File.Delete(_files.Server.CertificateFile);
        Directory.CreateDirectory(_files.Server.CertificateFile);
        CheckAt(_clock.GetUtcNow() + s_life);
        Assert.Contains(_files.Server.CertificateFile, _keeper.Failure!.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(" : '", _keeper.Failure.Message, StringComparison.Ordinal);
        Assert.Equal(2, _keeper.Renewals);
        Assert.Equal([("certificates-renewal", Severity.Error, _keeper.Failure.Fix)], Problems());

        Directory.Delete(_files.Server.CertificateFile);
        _keeper.Check();

        Assert.Null(_keeper.Failure);
        AssertAllAreNew();
    }

    [Fact]
    public void RootsKey_TakenOffTheMachine_IsNotMadeAgain()
    {
        Directory.Delete(_files.OperatorFolder!, recursive: true);
        CheckAt(_clock.GetUtcNow() + s_life);
        Assert.Equal((null, false), (_keeper.Failure, Directory.Exists(_files.OperatorFolder)));
    }

    [Fact]
    public void Cas_OfAnotherCluster_ReplaceNothing()
    {
        string trusted = File.ReadAllText(_files.TrustFile);
        AuthorityFolder.Write(CaFolder, ClusterAuthority.Create(_clock), ManagedFiles.Real);
        _keeper.Check();
        Assert.Contains("another cluster", _keeper.Failure!.Message, StringComparison.Ordinal);
        Assert.Equal((0, trusted), (_keeper.Renewals, File.ReadAllText(_files.TrustFile)));
    }

    [Fact]
    public void Cas_AYearBeforeTheirEnd_CauseAWarning()
    {
        CheckAt(_clock.GetUtcNow().AddYears(8));
        Assert.Empty(Problems());
        CheckAt(_clock.GetUtcNow().AddYears(1));
        Assert.Equal([("certificates-ca", Severity.Warning, "etcdctl pki rotate")], Problems());
    }

    [Fact]
    public void Health_NamesARotation_OverdueClients_AndWhatItCannotSee()
    {
        Assert.Equal([("certificates-ca", Severity.Unknown, "make --ca-dir readable")], Problems());
        _keeper.Change(stored => stored.Step(_clock));
        Assert.Equal([("certificates-rotation", Severity.Warning, "etcdctl pki rotate")], Problems());

        var health = new HealthChecks();
        var list = new IssuedList([new(IssuedList.Stolen, "1"), new("client:cut:0123456789abcdef", IssuedList.NoKey)]);
        CertificateHealth.Declare(
            health, _keeper, () => list, static () => "timed out", () => [new OverdueClient("app", "::1", _clock.GetUtcNow())],
            static () => [new ClientRole("cut", "0123456789abcdef"), new ClientRole("unlisted", "0123456789abcdef")]);

        HealthProblem[] problems = [.. health.Run().SelectMany(static result => result.Problems)];
        Assert.Equal(Severity.Error, problems[0].Level);
        Assert.Equal(
            ["", "\"app\" at ::1", "cut", "timed out", "unlisted"], problems.Select(static problem => problem.Cause.Split(": ")[0]));
        Assert.DoesNotContain(problems, static problem => problem.Summary.Contains("app", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Health_Refreshed_SeesAnEmptiedCaKeyAtOnce()
    {
        var health = new HealthChecks();
        CertificateHealth.Declare(health, _keeper, static () => new IssuedList([]), static () => null, static () => [], static () => []);
        _keeper.Check();
        File.WriteAllText(Path.Combine(CaFolder, "ca-key.pem"), "");

        await health.RefreshAsync(TimeSpan.FromMinutes(1), TimeProvider.System);

        Assert.Equal(Severity.Error, health.Run().Single(static result => result.Check == "certificates-renewal").Level);
    }

    [Fact]
    public void Rotation_MembersOneStepApart_TrustEachOthersCertificates()
    {
        ClusterAuthority earlier = AuthorityFolder.Read(CaFolder, ManagedFiles.Real);
        string oldKey = earlier.Current.Client.KeyPem;
        for (int step = 1; step <= Rotation.Done; step++)
        {
            ClusterAuthority later = _keeper.Change(stored => stored.Step(_clock)).Authority!;
            Assert.Equal(later, AuthorityFolder.Read(CaFolder, ManagedFiles.Real));
            Assert.True(Positions.Of(later).IsAfter(Positions.Of(earlier)));
            Assert.All(_files.Pairs, pair =>
            {
                Assert.True(later.SignerOf(pair.Role).HasIssued(pair.ReadCertificate()!));
                Assert.Contains(later.SignerOf(pair.Role).CertificatePem, earlier.MemberBundle, StringComparison.Ordinal);
                Assert.Contains(earlier.SignerOf(pair.Role).CertificatePem, File.ReadAllText(_files.TrustFile), StringComparison.Ordinal);
            });
            earlier = later;
        }
        Assert.Equal((2, RotationStep.None), (earlier.Current.Generation, earlier.Step));
        Assert.DoesNotContain(Directory.GetFiles(CaFolder), file => File.ReadAllText(file).Contains(oldKey, StringComparison.Ordinal));
    }

    [Fact]
    public void Rotations_ThatBeganAtOnce_HaveOneWinner_UnlessTheOtherIsFurther()
    {
        ClusterAuthority start = AuthorityFolder.Read(CaFolder, ManagedFiles.Real);
        ClusterAuthority one = start.Step(_clock), other = start.Step(_clock);
        Assert.NotEqual(Positions.Of(one).IsAfter(Positions.Of(other)), Positions.Of(other).IsAfter(Positions.Of(one)));
        Assert.True(Positions.Of(one.Step(_clock)).IsAfter(Positions.Of(other)));
        Assert.True(Positions.Of(other.Step(_clock)).IsAfter(Positions.Of(one)));
    }

    [Fact]
    public void LastStep_InterruptedBetweenTwoFiles_IsFinishedByTheNextStart()
    {
        for (int step = 1; step < Rotation.Done; step++)
            _keeper.Change(stored => stored.Step(_clock));
        ClusterAuthority last = _keeper.Authority!.Step(_clock);
        File.WriteAllText(Path.Combine(CaFolder, "rotation.pem"), last.ToText());
        File.WriteAllText(Path.Combine(CaFolder, "ca-key.pem"), last.Current.Client.KeyPem);

        NewKeeper().Check();

        Assert.False(File.Exists(Path.Combine(CaFolder, "rotation.pem")));
        Assert.Equal(last, AuthorityFolder.Read(CaFolder, ManagedFiles.Real));
        Assert.Equal(last.PeerBundle, File.ReadAllText(_files.PeerTrustFile));
    }

    [Fact]
    public void Format_Version1_IsReadAndWrittenAsItWas()
    {
        string text = File.ReadAllText(Path.Combine(Golden.Root, "rotation-v1.pem"));
        var authority = ClusterAuthority.Parse(text);
        Assert.Equal((RotationStep.Callers, 1, 2), (authority.Step, authority.Current.Generation, authority.Next!.Generation));
        Assert.Equal(text, authority.ToText());
        Assert.Throws<PkiException>(() => ClusterAuthority.Parse(text[..^200]));
        PkiException later =
            Assert.Throws<PkiException>(() => ClusterAuthority.Parse(text.Replace(" 1 ", " 5 ", StringComparison.Ordinal)));
        Assert.Contains("version 5", later.Message, StringComparison.Ordinal);
    }

    private (string Check, Severity Level, string Fix)[] Problems()
    {
        var health = new HealthChecks();
        CertificateHealth.Declare(health, _keeper, static () => new IssuedList([]), static () => null, static () => [], static () => []);
        return [.. health.Run().SelectMany(static result => result.Problems.Select(one => (result.Check, one.Level, one.Fix)))];
    }

    private CertificateKeeper NewKeeper() => new(CaFolder, _files, s_life, _clock, Logger.None);

    private void CheckAt(DateTimeOffset time)
    {
        _clock.AdjustTime(time);
        _keeper.Check();
    }

    private void AssertAllAreNew() => Assert.All(_files.Pairs, pair =>
    {
        using X509Certificate2 certificate = pair.ReadCertificate()!;
        Assert.Equal(_clock.GetUtcNow().AddHours(-1), certificate.Start(), TimeSpan.FromSeconds(1));
        Assert.Equal(_clock.GetUtcNow() + s_life, certificate.End(), TimeSpan.FromSeconds(1));
    });
}
