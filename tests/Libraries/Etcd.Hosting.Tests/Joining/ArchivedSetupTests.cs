using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Stores;
using Etcd.Certificates.Reading;
using Etcd.Encryption;
using Etcd.Encryption.Sources;
using Etcd.Enrollment.Authority;
using Etcd.Hosting.Configuration;
using Etcd.Protocol.Joining;
using Etcd.Restoring.Job;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests.Joining;

/// <summary>docs/formats/archive.md#the-set-up. The golden archive is of version 1, which every later release has to read.</summary>
[SystemTest]
public sealed class ArchivedSetupTests : IDisposable
{
    private static readonly string s_golden =
        Path.GetFullPath(Path.Combine(Golden.Root, "../Libraries/Etcd.Hosting.Tests/Joining/Golden/archive"));
    private static readonly ObjectNames s_names = new(1);

    private readonly TempDirectory _folder = new();
    private readonly Keyring _keys = KeySources.OfProcess.Open($"file:{s_golden}-key");
    private readonly IObjectStore _store;

    public ArchivedSetupTests()
    {
        RealTool.Run("/bin/cp", ["-r", $"{s_golden}/.", _folder.Path]).Succeeded();
        _store = ObjectStores.Open($"file://{_folder.Path}");
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _store.Dispose();
        _keys.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Version1_HasTheCasClientsAndSettings()
    {
        ArchivedSetup setup = NewestSetup.Parse((await FindAsync())!).Content;

        Ca ca = ClusterAuthority.Parse(setup.Authority).Current.Client;
        Assert.True(ca.HasIssued(CertificateReader.ReadOne(File.ReadAllText($"{s_golden}-client.pem"))));
        Assert.Equal(ca.Pin, setup.CaPin);
        Assert.Contains(setup.List, line => line.StartsWith($"v1/{Assert.Single(setup.ClientRoles)}=", StringComparison.Ordinal));
        Assert.Equal(["app", "root"], setup.Users);
        Assert.Equal(Convert.ToHexStringLower(ca.Pin, 0, 8), setup.CaLineage);
        Assert.Equal("1h", setup.Settings["auto-compaction-retention"]);
        Assert.Equal(
            new Reservation("b", "https://127.0.0.2:2380", "spare"),
            (await ArchiveObject.ReadAsync<Reservation>(_store, s_names.Reservation(5), Cancellation)).Header);
    }

    [Fact]
    public async Task Version1_WithAdministrators_HasThem_AndAnEarlierOneHasNone()
    {
        StoredSetup earlier = (await FindAsync())!;
        byte[] payload = File.ReadAllBytes(Path.Combine(s_golden, "../setup-administrators"));

        ArchivedSetup setup = NewestSetup.Parse(earlier with { Payload = payload }).Content;

        Assert.Equal(["alice", "app", "root"], setup.Users);
        Assert.Equal(["alice", "root"], setup.Administrators);
        Assert.Equal("$2a$04", setup.PasswordHashes["alice"].ToStringUtf8());
        Assert.Empty(NewestSetup.Parse(earlier).Content.Administrators);
    }

    [Fact]
    public async Task PlainOne_InAnEncryptedArchive_IsNotUsed()
    {
        StoredSetup real = (await FindAsync())!;
        var objects = new ObjectWriter(_store);

        await objects.CreateAsync(s_names.Setup(5), real.Header with { Number = 5 }, real.Payload, Cancellation);

        Assert.Null(await FindAsync());
    }

    [Fact]
    public async Task OneUnderAnotherNumber_IsDamage()
    {
        File.Copy(_folder.Combine(s_names.Setup(4)), _folder.Combine(s_names.Setup(5)));

        var check = new ArchiveCheck((await Timeline.ReadAllAsync(_store, Cancellation))[0], progress: null) { Keys = _keys };

        Assert.Contains(s_names.Setup(5), Assert.Single(await check.RunAsync(Cancellation)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void SharedFile_WithAPrivateKeyInIt_IsPassedOnWithoutThat()
    {
        const string List = "-----BEGIN X509 CRL-----\nAAAA\n-----END X509 CRL-----\n";
        File.WriteAllText(_folder.Combine("crl"), List + ClusterAuthority.Create(TimeProvider.System).Current.Client.KeyPem);
        var options = new ServerOptions { Given = { ["client-crl-file"] = _folder.Combine("crl") } };

        Assert.Equal(List, SharedSettings.Read(options).Files["client-crl-file"].ToStringUtf8());
    }

    private async Task<StoredSetup?> FindAsync()
    {
        IReadOnlyList<Timeline> all = await Timeline.ReadAllAsync(_store, Cancellation);
        return await StoredSetup.FindAsync(all, all[0], _keys, Cancellation);
    }
}
