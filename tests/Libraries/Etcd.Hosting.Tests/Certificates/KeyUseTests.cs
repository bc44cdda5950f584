using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Clients;
using Etcd.Foundation.Logging;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Hosting.Tests.Certificates;

/// <summary>The record of when each key of a client was last used.</summary>
public sealed class KeyUseTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly FakeTimeProvider _clock = new(DateTimeOffset.FromUnixTimeSeconds(1_900_000_000));
    private readonly VisitLog _visits;
    private readonly X509Certificate2 _certificate;

    public KeyUseTests()
    {
        _visits = new VisitLog(_clock);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var issuer = new CertificateIssuer(ClusterAuthority.Create(_clock), TimeSpan.FromDays(90), _clock);
        _certificate =
            X509Certificate2.CreateFromPem(issuer.Sign(new PublicKey(key), EtcdRole.Client, Holder.Client("app", "0123456789abcdef"), []));
    }

    private string FilePath => _folder.Combine(KeyUses.FileName);

    private string Key => IssuedList.NameOf(_certificate.PublicKey);

    public void Dispose()
    {
        _certificate.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Handshakes_CostOneWriteAnHour_AndAnIdleMemberNone()
    {
        KeyUses uses = Open();
        List<int> writes = [];
        for (int minute = 0; minute < 10 * 60; minute++)
        {
            if (minute < 3 * 60)
                _visits.Begin(_certificate, from: null).Dispose();
            await uses.SaveAsync(KeyUses.Precision, list: null);
            if (File.Exists(FilePath))
                writes.Add(minute);
            File.Delete(FilePath);
            _clock.Advance(TimeSpan.FromMinutes(1));
        }

        Assert.Equal([0, 60, 120], writes);
    }

    [Fact]
    public async Task OpenConnection_IsAUse_AndAnIssuedOrStoredCertificateIsNot()
    {
        _visits.NoteIssued(_certificate, from: null);
        _visits.NoteStored(_certificate);
        Assert.Empty(_visits.Uses());

        using IDisposable connection = _visits.Begin(_certificate, from: null);
        _clock.Advance(TimeSpan.FromDays(3));
        await Open().SaveAsync(KeyUses.Precision, list: null);

        Assert.Equal(_clock.GetUtcNow(), Open().FindStored(Key));
    }

    [Fact]
    public async Task File_OfVersion1_IsReadAndKept_UntilItsKeyIsOffTheList()
    {
        const string Old = "00112233445566778899aabbccddeeff";
        File.Copy(Path.Combine(Golden.Root, "../Libraries/Etcd.Hosting.Tests/Joining/Golden", KeyUses.FileName), FilePath);
        string golden = await File.ReadAllTextAsync(FilePath, TestContext.Current.CancellationToken);
        KeyUses uses = Open();
        Assert.Equal(DateTimeOffset.FromUnixTimeSeconds(1_800_000_000), uses.FindStored(Old));

        using IDisposable connection = _visits.Begin(_certificate, from: null);
        await uses.SaveAsync(KeyUses.Precision, IssuedList.From([$"v1/client:other:g={Old}"]));
        string written = await File.ReadAllTextAsync(FilePath, TestContext.Current.CancellationToken);
        Assert.Equal(golden, written.Replace($"{Key} 1900000000\n", "", StringComparison.Ordinal));
        _clock.Advance(KeyUses.Precision);
        await uses.SaveAsync(KeyUses.Precision, IssuedList.From([]));
        Assert.Null(Open().FindStored(Old));
    }

    [Theory]
    [InlineData("etcd-keys-used 1\nk 1\n")]
    [InlineData("etcd-keys-used 2\nk 1\nend\n")]
    [InlineData("etcd-keys-used 1\nk 999999999999999999\nend\n")]
    public void File_ThatCannotBeRead_StopsNothing(string text)
    {
        File.WriteAllText(FilePath, text);
        Assert.Null(Open().FindStored("k"));
    }

    private KeyUses Open()
    {
        var uses = new KeyUses(FilePath, ManagedFiles.Real, _visits, Logger.None);
        uses.Load();
        return uses;
    }
}
