using System.Security.Cryptography.X509Certificates;
using System.Text;
using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Archive.Stores;
using Etcd.Bolt;
using Etcd.Encryption.Sources;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;
using Etcd.Store.V2;
using Etcd.TestKit.Disks;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Encryption.Tests;

/// <summary>Files that a member wrote in format version 1, with a key and a recovery key that protect nothing else. Never replace
/// them.</summary>
/// <remarks>The member got: put a, put b, the v2 key /old, user alice, role r, del a, put c, put d, put e.</remarks>
public sealed class GoldenFilesTests
{
    /// <summary>As the member reported it.</summary>
    private const uint HashKv = 370105649;

    private static readonly IFileSystem s_files = RealFileSystem.Instance;

    public static TheoryData<string> KeyFiles => ["key", "recovery.pem"];

    [Theory]
    [MemberData(nameof(KeyFiles))]
    public void Snapshot_HasTheMembersKeysAndUsers(string keyFile)
    {
        using Keyring keys = Open(keyFile);
        using BoltDatabase database = BoltDatabase.Open(s_files, Golden("snapshot.db"), new BoltOptions { ReadOnly = true });
        using BoltReadTransaction transaction = database.BeginRead();
        var format = DatabaseFormat.Read(transaction, keys, database.Path);
        Assert.Null(StoredKeySpace.Read(transaction, format).Hash(0, out KeyValueHash hash));
        Assert.Equal((HashKv, "alice"), (hash.Hash, Assert.Single(StoredContent.Read(transaction, format).Users)));
    }

    [Theory]
    [MemberData(nameof(KeyFiles))]
    public void LogAndSnapFile_HaveTheRequestsAndTheV2Key(string keyFile)
    {
        using Keyring keys = Open(keyFile);
        IReadOnlyList<Entry> entries = WalReader.Read(s_files, Golden("wal"), default, keys).Entries;
        Assert.Single(entries, static entry => entry.Data.Span.IndexOf("alice"u8) >= 0);
        var v2 = new V2Store();
        v2.Recover(new SnapshotDirectory(s_files, Golden("snap")) { Keys = keys }.LoadNewest(valid: null).Snapshot!.Data);
        Assert.Equal("v2", v2.ValueOf("/1/old"));
    }

    [Theory]
    [MemberData(nameof(KeyFiles))]
    public async Task Archive_GivesTheMembersState(string keyFile)
    {
        using Keyring keys = Open(keyFile);
        using IObjectStore store = ObjectStores.Open($"file://{Golden("archive")}");
        RecoveryPlan plan = await new RecoveryPlanner(store, await Timeline.ReadAllAsync(store, default)).PlanAsync(new(), default);
        using ReplayedState state = await new Replay(plan, new CrashDisk(0), "/db", TimeProvider.System) { Keys = keys }.RunAsync(default);
        Assert.Null(state.Kv.ComputeHash(0, out KeyValueHash hash));
        Assert.Equal((HashKv, "v2"), (hash.Hash, state.V2.ValueOf("/1/old")));
    }

    [Fact]
    public async Task Archive_WithoutAKey_IsCheckedAgainstItsHashes()
    {
        using IObjectStore store = ObjectStores.Open($"file://{Golden("archive")}");
        var check = new ArchiveCheck((await Timeline.ReadAllAsync(store, default)).Single(), progress: null);
        Assert.Empty(await check.RunAsync(default));
        Assert.Equal(5, check.Undecrypted);
    }

    /// <summary>Its member changed to another key and back. The other key, and the only base that had it, are gone.</summary>
    [Fact]
    public async Task Archive_WithKeyNamesInItsSegments_ShowsTheKeyThatNoBaseHas()
    {
        using Keyring keys = Open("key");
        using IObjectStore store = ObjectStores.Open($"file://{Golden("archive-with-key-names")}");
        Timeline timeline = (await Timeline.ReadAllAsync(store, default)).Single();

        KeyException? missing = await new ArchiveKeyCheck(store, keys).RunAsync(timeline, default);

        Assert.Equal(("aes256:f1840602fa39344d", 6), (timeline.Head.KeyNames, timeline.Head.KeysSince));
        Assert.Contains("the segment of revision 3 in timeline 1 needs aes256:75f736d19d1d94b5", missing?.Message, StringComparison.Ordinal);
        Assert.Empty(await new ArchiveCheck(timeline, progress: null).RunAsync(default));
    }

    [Theory]
    [MemberData(nameof(KeyFiles))]
    public void SealedKey_IsThatOfItsCertificate(string keyFile)
    {
        using Keyring keys = Open(keyFile);
        var seal = new KeySeal(keys, isOn: false, TimeProvider.System) { MayBlock = true };

        string key = Encoding.ASCII.GetString(seal.Open(File.ReadAllBytes(Golden("sealed/peer-key.pem")), "key"));

        using var pair = X509Certificate2.CreateFromPem(File.ReadAllText(Golden("sealed/peer.pem")), key);
        Assert.True(pair.HasPrivateKey);
    }

    private static string Golden(string name) => Path.Combine(AppContext.BaseDirectory, "Golden", "version-1", name);

    private static Keyring Open(string keyFile) => KeySources.OfProcess.Open($"file:{Golden(keyFile)}");
}
