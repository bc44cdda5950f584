using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;
using Etcd.Wal.Indexing;

namespace Etcd.Wal.Records;

/// <summary>Folds the records of a log into what they mean from a snapshot on.</summary>
/// <remarks>The checksum covers a record's data but not its type, and one bit makes an entry of a hard state. So what raft promises is
/// checked as well: terms and commit indexes never go back, and a committed entry is never replaced.</remarks>
/// <param name="index">Told of every entry and snapshot, also before the start.</param>
internal sealed class LogReplay(WalSnapshot start, bool keepsEntries, Keyring keys, EntryIndex? index = null)
{
    private readonly List<Entry> _entries = [];
    private readonly List<ulong> _terms = []; // Of the entries, also if those are not kept.
    private (string Path, long Offset) _first; // Where the first entry is.
    private uint _crcBefore; // Of the record that is being applied.

    /// <summary>Null if no segment had any.</summary>
    public byte[]? Metadata { get; private set; }

    public HardState HardState { get; private set; }

    /// <summary>The <see cref="StateTag"/> of the last hard state.</summary>
    public ulong Tag { get; private set; }

    public IReadOnlyList<Entry> Entries => _entries;

    /// <summary>Index of the entry written last, or of a newer snapshot.</summary>
    public ulong LastIndex { get; private set; }

    /// <summary>The record of the start snapshot was seen.</summary>
    public bool HasStart { get; private set; }

    /// <summary>Of the segment that was read last; null if that is plain.</summary>
    public DataKey? Key { get; private set; }

    /// <summary>Reads until the end or a torn tail.</summary>
    /// <exception cref="CorruptException">A record is damaged or contradicts another.</exception>
    /// <exception cref="KeyException">A segment is encrypted, and the keys do not open it.</exception>
    public void Run(RecordReader reader)
    {
        for (; reader.TryRead(out WalRecord record); _crcBefore = reader.Crc)
        {
            try
            {
                Apply(record);
            }
            catch (WireFormatException e)
            {
                throw Corrupt(record, $"wal: {record.Type} record cannot be read: {e.Message}");
            }
        }
        if (Metadata is null)
            throw new CorruptException(reader.Path, -1, "wal: the log has no metadata record, so its member and cluster are unknown");
        if (FollowsAnotherLog)
            throw new CorruptException(_first.Path, _first.Offset, $"wal: entry {start.Index + 1} has term {_terms[0]}, but the snapshot before it has term {start.Term}");
    }

    /// <summary>The entries read so far follow one that the snapshot does not have. A later record must replace them.</summary>
    private bool FollowsAnotherLog => _terms.Count > 0 && _terms[0] < start.Term;

    private void Apply(in WalRecord record)
    {
        switch (record.Type)
        {
            case RecordType.Metadata:
                SetMetadata(record);
                break;
            case RecordType.Entry when Key is null:
                AddEntry(record, record.Data);
                break;
            case RecordType.Envelope:
                Key = keys.Open(record.Data.Span, record.Path);
                break;
            case RecordType.EncryptedEntries when Key is not null:
                foreach (ReadOnlyMemory<byte> entry in EntryBatch.Read(Key, record))
                    AddEntry(record, entry);
                break;
            case RecordType.State:
                SetState(record);
                break;
            case RecordType.Crc:
                Key = null; // A segment begins. The reader has checked the record.
                break;
            case RecordType.Snapshot:
                AddSnapshot(record);
                break;
            default:
                throw Corrupt(record, $"unexpected block type {(int)record.Type}");
        }
    }

    private void AddEntry(in WalRecord record, ReadOnlyMemory<byte> encoded)
    {
        Entry entry = EntryCodec.Read(encoded);
        LastIndex = entry.Index;
        index?.Add(entry, new RecordPlace(record.Path, record.Offset, _crcBefore, Key));
        if (entry.Index <= start.Index)
        {
            DropFrom(0);
            return;
        }
        ulong position = entry.Index - start.Index - 1;
        if (position > (ulong)_terms.Count)
        {
            throw Corrupt(
                record,
                $"wal: slice bounds out of range, snapshot[Index: {start.Index}, Term: {start.Term}], "
                + $"current entry[Index: {entry.Index}, Term: {entry.Term}], len(ents): {_terms.Count}");
        }
        CheckEntry(record, entry, (int)position);
        DropFrom((int)position);
        if (position == 0)
            _first = (record.Path, record.Offset);
        _terms.Add(entry.Term);
        // A copy: a slice would keep the whole read buffer, with the records around it.
        if (keepsEntries)
            _entries.Add(entry with { Data = entry.Data.ToArray() });
    }

    /// <summary>An index comes again: a new leader replaced this entry and, with it, all that followed.</summary>
    private void DropFrom(int position)
    {
        _terms.RemoveRange(position, _terms.Count - position);
        if (keepsEntries)
            _entries.RemoveRange(position, _entries.Count - position);
    }

    private void CheckEntry(in WalRecord record, in Entry entry, int position)
    {
        if (entry.Type is < EntryType.Normal or > EntryType.ConfChangeV2)
            throw Corrupt(record, $"wal: entry {entry.Index} has type {(int)entry.Type}");
        if (position > 0 && entry.Term < _terms[position - 1])
            throw Corrupt(record, $"wal: entry {entry.Index} has term {entry.Term}, but the one before it has term {_terms[position - 1]}");
        if (position < _terms.Count && entry.Index <= HardState.Commit && entry.Term != _terms[position])
        {
            throw Corrupt(
                record,
                $"wal: entry {entry.Index} of term {entry.Term} would replace one of term {_terms[position]} that is committed");
        }
    }

    private void SetMetadata(in WalRecord record)
    {
        ReadOnlySpan<byte> metadata = record.Data.Span;
        if (Metadata is not null && !metadata.SequenceEqual(Metadata))
        {
            throw Corrupt(
                record,
                $"wal: conflicting metadata found: {Convert.ToHexStringLower(metadata)} after {Convert.ToHexStringLower(Metadata)}");
        }
        Metadata ??= metadata.ToArray();
    }

    private void SetState(in WalRecord record)
    {
        HardState state = HardStateCodec.Read(record.Data.Span);
        if (state.Term < HardState.Term || state.Commit < HardState.Commit)
            throw Corrupt(record, $"wal: the hard state goes back from {HardState} to {state}");
        (HardState, Tag) = (state, StateTag.Read(record.Data.Span));
    }

    private void AddSnapshot(in WalRecord record)
    {
        WalSnapshot snapshot = WalSnapshot.Read(record.Data.Span);
        LastIndex = Math.Max(LastIndex, snapshot.Index);
        index?.Add(snapshot);
        if (snapshot.Index != start.Index)
            return;
        if (snapshot.Term != start.Term)
            throw Corrupt(record, $"wal: snapshot mismatch: index {start.Index} has term {snapshot.Term} in the log, not {start.Term}");
        HasStart = true;
        // Received from a leader: it took the place of the whole log.
        if (FollowsAnotherLog)
            DropFrom(0);
    }

    private static CorruptException Corrupt(in WalRecord record, string message) => new(record.Path, record.Offset, message);
}
