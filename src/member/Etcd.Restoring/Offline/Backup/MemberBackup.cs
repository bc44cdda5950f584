using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Etcd.Bolt;
using Etcd.Cryptography;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Restoring.Offline.Backup;

/// <summary>Copies a member's data without its cluster: new ids, no membership. A server starts from the copy with
/// <c>--force-new-cluster</c>.</summary>
/// <remarks><code>
/// newest .snap ──────────────────────────→ the same file
/// log after it ─── without membership ───→ one segment under new ids
/// database ─────── without membership ───→ the same keys; or, without v3, only the index it stands for
/// </code>
/// The source is read only, so a member may run meanwhile, unless v3 data are wanted: those need its database's lock.</remarks>
/// <param name="keys">The copy of an encrypted member gets the same data key.</param>
/// <param name="report">Told what is left out or waited for.</param>
public sealed class MemberBackup(IFileSystem files, MemberFolders from, MemberFolders to, Keyring keys, Action<string> report)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    /// <exception cref="IOException">Source or target are not what they should be; the message is for people.</exception>
    /// <exception cref="BoltException">The database cannot be used.</exception>
    public void Run(bool withV3)
    {
        if (!files.DirectoryExists(from.Snap))
            throw new DirectoryNotFoundException($"open {from.Snap}: no such file or directory");
        UseKeyOfLog();
        PrepareTarget();
        Snapshot? snapshot =
            new SnapshotDirectory(files, from.Snap) { Keys = keys }.LoadNewest(WalReader.NewestSnapshots(files, from.Wal)).Snapshot;
        WalSnapshot start = snapshot is null ? default : new WalSnapshot(snapshot.Metadata.Index, snapshot.Metadata.Term, snapshot.Metadata.ConfState);
        WalContents log = WalReader.Read(files, from.Wal, start, keys);
        HardState state = log.HardState;
        if (withV3)
        {
            // The database may be ahead of the last commit index that was synced. What it holds was committed.
            ulong applied = CopyDatabase(start.Index);
            state = state with { Commit = Math.Max(state.Commit, Math.Min(applied, start.Index + (ulong)log.Entries.Count)) };
        }
        else
        {
            CreateDatabase(state);
        }
        if (snapshot is not null)
            new SnapshotDirectory(files, to.Snap) { Keys = keys }.Save(snapshot);
        WriteLog(start, state, new EntryFilter(withV3, report).Apply(log.Entries));
    }

    private void UseKeyOfLog()
    {
        if (!WriteAheadLog.Exists(files, from.Wal))
            return;
        string tail = WalReader.Segments(files, from.Wal)[^1];
        if (WalReader.ReadKeyHeader(files, tail) is { } header)
            keys.Use(keys.Open(header, tail));
    }

    private void PrepareTarget()
    {
        CreateDirectories(Path.GetFullPath(to.Snap));
        IReadOnlyList<string> names = files.List(to.Snap);
        if (names.Count > 0)
            throw new IOException($"failed creating backup snapshot dir {to.Snap}: expected \"{to.Snap}\" to be empty, got [{string.Join(' ', names.Select(name => $"\"{name}\""))}]");
        if (WriteAheadLog.Exists(files, to.Wal))
            throw new IOException($"file already exists: {to.Wal} holds a WAL");
    }

    private void CreateDirectories(string path)
    {
        if (files.DirectoryExists(path))
            return;
        CreateDirectories(Path.GetDirectoryName(path)!);
        files.CreateDirectory(path);
    }

    /// <returns>Index of the last entry that the database has.</returns>
    private ulong CopyDatabase(ulong snapshotIndex)
    {
        // Received from a leader with the snapshot and not yet put in place.
        string received = new SnapshotDirectory(files, from.Snap).DatabasePath(snapshotIndex);
        string source = files.FileExists(received) ? received : from.Database;
        bool hasReported = false;
        var options = new BoltOptions
        {
            ReadOnly = true,
            WaitingForLock = waited =>
            {
                if (!hasReported && waited >= s_patience)
                    report($"waiting to acquire lock on {source}: a running member holds it; stop that, or use `etcdctl snapshot save` with ETCDCTL_API=3");
                hasReported |= waited >= s_patience;
            },
        };
        using (BoltDatabase database = BoltDatabase.Open(files, source, options))
        {
            MemberChecksums.Verify(files, source);
            database.CompactTo(to.Database);
        }
        return RemoveMembership();
    }

    private ulong RemoveMembership()
    {
        using BoltDatabase copy = BoltDatabase.Open(files, to.Database);
        using BoltWriteTransaction write = copy.BeginWrite();
        foreach (string bucket in (ReadOnlySpan<string>)["members", "members_removed", "cluster"])
        {
            byte[] name = System.Text.Encoding.ASCII.GetBytes(bucket);
            if (write.TryGetBucket(name, out _))
                write.DeleteBucket(name);
        }
        bool hasIndex = write.Bucket("meta"u8).TryGet("consistent_index"u8, out ReadOnlySpan<byte> index);
        ulong applied = hasIndex ? BinaryPrimitives.ReadUInt64BigEndian(index) : 0;
        write.Commit();
        return applied;
    }

    // With it a server does not try to apply the log's v3 requests, which are left out, to an empty database.
    private void CreateDatabase(in HardState state)
    {
        using BoltDatabase database = BoltDatabase.Open(files, to.Database);
        using BoltWriteTransaction write = database.BeginWrite();
        BoltWriteBucket meta = write.CreateBucket("meta"u8);
        Span<byte> number = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(number, state.Commit);
        meta.Put("consistent_index"u8, number);
        BinaryPrimitives.WriteUInt64BigEndian(number, state.Term);
        meta.Put("term"u8, number);
        write.Commit();
    }

    private void WriteLog(in WalSnapshot start, in HardState state, List<Entry> entries)
    {
        var identity = new MemberMetadata(NewId(), NewId());
        // Every etcd reads the oldest dialect.
        var options = new WalOptions { Dialect = WireDialect.Gogo, PreparesSegmentsInBackground = false, Keys = keys };
        using WriteAheadLog log = WriteAheadLog.Create(files, to.Wal, identity.Encode(), options);
        if (start.Index > 0)
            log.SaveSnapshot(start);
        log.Save(state, CollectionsMarshal.AsSpan(entries));
        log.Sync();
    }

    private static ulong NewId() => BinaryPrimitives.ReadUInt64LittleEndian(SecureRandom.GetBytes(sizeof(ulong)));
}
