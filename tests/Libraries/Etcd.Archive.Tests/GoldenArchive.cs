using System.Text;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Protocol.Rpc;
using Etcd.TestKit.Cluster;
using Etcd.TestKit.Disks;
using Google.Protobuf;

namespace Etcd.Archive.Tests;

/// <summary>A copy in memory of an archive that a member wrote in format version 1. Never replace its files.</summary>
/// <remarks><code>
/// segment  revision  what happened                                       mark at 11:06:
///    1        1      base 1                                              05.6
///    2       2, 3    put a 1, put b 2                                    07.5
///    3        4      a lease, put leased 3, the v2 key /old              09.5
///    4        5      user alice, del a                                   10.5
///    5        6      compact 5, put b 4                                  11.5
///    6        7      put c 5, role r; base 2                             13.5
///   7-9     8-10     put d 6; the lease is revoked; put e 7              14.5, 15.5, 16.5
/// </code></remarks>
internal sealed class GoldenArchive
{
    public const string Database = "/db";

    /// <param name="name">A folder with another archive than the one above.</param>
    public GoldenArchive(string name = "version-1")
    {
        string root = Path.Combine(Folder, name);
        foreach (string file in Directory.EnumerateFiles(root, "*", SearchOption.AllDirectories))
            Store[Path.GetRelativePath(root, file).Replace('\\', '/')] = File.ReadAllBytes(file);
    }

    public static string Folder => Path.Combine(AppContext.BaseDirectory, "Golden");

    public static ObjectNames Names { get; } = new(1);

    public MemoryObjectStore Store { get; } = new();

    public CrashDisk Disk { get; } = new(0);

    public static DateTimeOffset At(double second) => new DateTimeOffset(2026, 12, 26, 11, 6, 0, TimeSpan.Zero).AddSeconds(second);

    public static string KeysOf(ReplayedState state)
    {
        var all = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        RangeResponse found = RangeResponse.Parser.ParseFrom(state.Kv.ApplyRange(all.ToByteArray()).Body.Span);
        return string.Join(' ', found.Kvs.Select(static kv => $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()}"));
    }

    public async Task<ReplayedState> RestoreAsync(RecoveryTarget target)
    {
        RecoveryPlan plan = await new RecoveryPlanner(Store, await Timeline.ReadAllAsync(Store, default)).PlanAsync(target, default);
        return await new Replay(plan, Disk, Database, TimeProvider.System).RunAsync(default);
    }

    public async Task<string> KeysAtAsync(RecoveryTarget target)
    {
        using ReplayedState state = await RestoreAsync(target);
        return KeysOf(state);
    }

    public async Task<IReadOnlyList<ArchiveException>> CheckAsync() =>
        await new ArchiveCheck(Assert.Single(await Timeline.ReadAllAsync(Store, default)), progress: null).RunAsync(default);

    /// <summary>Replaces a segment by one whose hashes are right.</summary>
    public async Task ForgeAsync(long sequence, Func<SegmentHeader, SegmentHeader> change)
    {
        string name = Names.Segment(sequence);
        WholeObject<SegmentHeader> segment = await ArchiveObject.ReadAsync<SegmentHeader>(Store, name, default);
        byte[] buffer = [];
        Store[name] = null;
        var writer = new ObjectWriter(Store);
        await writer.CreateAsync(name, change(segment.Header), segment.Unpack(Encryption.Keyring.None, name, ref buffer), default);
    }

    public void Replace(string name, string text, string by) =>
        Store[name] = Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(Store[name]!).Replace(text, by, StringComparison.Ordinal));
}
