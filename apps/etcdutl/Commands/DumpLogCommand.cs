using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Encryption;
using Etcd.Protocol.Raft;
using Etcd.Restoring.Offline;
using Etcd.Store.Backend;
using Etcd.Wal;
using Etcd.Wal.Records;
using Etcd.Wal.Segments;
using Etcdutl.Dumps;

namespace Etcdutl.Commands;

/// <summary><c>dump log</c>: the entries of a member's log, as etcd-dump-logs prints them.</summary>
internal static class DumpLogCommand
{
    private const string DefaultKinds = "Normal,ConfigChange";

    public static Command Create() => new Command
    {
        Use = "log [data dir]",
        Short = "Prints the entries of the write-ahead log; -w json prints one object per line",
        CheckArguments = DumpCommands.Arguments(1, 1),
        Run = RunAsync,
    }.With(
        Flag.Text("wal-dir", "", "the folder of the log, if it is not in the data directory"),
        Flag.Unsigned("start-index", 0, "the first index to print; without it, those after the newest snapshot"),
        Flag.Unsigned("end-index", ulong.MaxValue, "the index to stop at, which is not printed"),
        Flag.Text("entry-type", DefaultKinds, $"which entries to print, one or more of {string.Join(", ", EntryText.Kinds)}"),
        Flag.Bool("raw", value: false, "print every record of the log as it is"));

    private static Task RunAsync(Invocation invocation)
    {
        FlagSet flags = invocation.Flags;
        string directory = MemberFolders.Of(invocation.Arguments[0], flags.Text("wal-dir")).Wal;
        if (!Directory.Exists(directory))
            throw new OfflineException($"open {directory}: no such file or directory", "name the data directory, the one that has `member` in it, or the log's folder with --wal-dir");
        string[] kinds = [.. flags.List("entry-type")];
        if (kinds.FirstOrDefault(static kind => !EntryText.Kinds.Contains(kind)) is { } unknown)
            throw CommandRun.BadArguments($"{GoString.Quote(unknown)} is not an entry type; they are {string.Join(", ", EntryText.Kinds)}");
        bool isJson = DumpCommands.IsJson(invocation);
        try
        {
            if (flags.IsOn("raw"))
                PrintRecords(invocation.Terminal.Out, directory, flags.Unsigned("start-index"), invocation.Keys);
            else
                PrintEntries(invocation, directory, kinds, isJson);
        }
        catch (WalException missing)
        {
            throw new OfflineException(missing.Message, "", missing);
        }
        return Task.CompletedTask;
    }

    private static void PrintEntries(Invocation invocation, string directory, string[] kinds, bool isJson)
    {
        (ulong from, ulong end) = (invocation.Flags.Unsigned("start-index"), invocation.Flags.Unsigned("end-index"));
        bool isFrom = invocation.Flags.IsChanged("start-index");
        (WalSnapshot start, WalContents log) = Read(directory, isFrom ? from : ulong.MaxValue, invocation.Keys);
        Entry[] entries = [.. log.Entries.Where(entry => entry.Index >= from && entry.Index < end)];
        IEnumerable<EntryText> shown = entries.Select(static entry => new EntryText(entry)).Where(entry => kinds.Any(entry.Is));
        ByteWriter output = invocation.Terminal.Out;
        if (isJson)
        {
            foreach (EntryText entry in shown)
                output.WriteLine(entry.Object);
            return;
        }
        MemberMetadata member = MemberMetadata.Read(log.Metadata.Span);
        output.Write(isFrom ? $"Start dumping log entries from index {from}.\n" : $"Snapshot:\n{Describe(start)}\nStart dumping log entries from snapshot.\n");
        output.Write($"WAL metadata:\nnodeID={member.NodeId:x} clusterID={member.ClusterId:x} term={log.HardState.Term} commitIndex={log.HardState.Commit} vote={log.HardState.Vote:x}\n");
        output.Write($"WAL entries: {entries.Length}\n");
        if (entries.Length > 0)
            output.Write($"lastIndex={entries[^1].Index}\n");
        output.Write("term\t     index\ttype\tdata\n");
        int count = 0;
        foreach (EntryText entry in shown)
        {
            output.WriteLine(entry.Line);
            count++;
        }
        output.Write($"\nEntry types ({string.Join(',', kinds)}) count is : {count}\n");
        if (log.Torn is { } torn)
            invocation.Terminal.Error.Write($"hint: the log ends in a half-written record at byte {torn.Offset} of {torn.Path}; a server cuts it off when it starts\n");
    }

    /// <summary>Reads from the newest snapshot before an index, or from the oldest one that the log still has the entries after.</summary>
    private static (WalSnapshot Start, WalContents Log) Read(string directory, ulong before, Keyring keys)
    {
        IReadOnlyList<WalSnapshot> snapshots = WalReader.ValidSnapshots(Invocation.Files, directory);
        WalSnapshot[] candidates = [.. snapshots.Where(snapshot => snapshot.Index < before).Reverse(), .. snapshots.Where(snapshot => snapshot.Index >= before), default];
        foreach (WalSnapshot start in candidates.AsSpan(0, candidates.Length - 1))
        {
            try
            {
                return (start, WalReader.Read(Invocation.Files, directory, start, keys));
            }
            catch (WalException)
            {
                // Its segments were purged; an entry that is left follows another one.
            }
        }
        return (default, WalReader.Read(Invocation.Files, directory, default, keys));
    }

    private static string Describe(in WalSnapshot start)
    {
        if (start.Index == 0)
            return "empty";
        string place = $"term={start.Term} index={start.Index}";
        // Logs of etcd 3.4 do not say who the members were.
        return start.ConfState is not { } members ? place
            : $"{place} nodes=[{string.Join(' ', members.Voters.Select(static id => $"{id:x}"))}] confstate={GoString.Decode(ConfStateJson.Encode(members))}";
    }

    private static void PrintRecords(ByteWriter output, string directory, ulong from, Keyring keys)
    {
        var folder = new SegmentDirectory(Invocation.Files, directory);
        using SegmentSet segments = folder.OpenForRead(folder.List().Names);
        var reader = new RecordReader(segments.Items);
        DataKey? key = null;
        while (reader.TryRead(out WalRecord record))
        {
            if (record.Type == RecordType.Envelope)
            {
                key = keys.Open(record.Data.Span, record.Path);
                output.WriteLine($"Envelope: data key {key.Id} for {key.Envelope.KeyNames}");
                continue;
            }
            IEnumerable<WalRecord> plain = record.Type == RecordType.EncryptedEntries && key is not null
                ? EntryBatch.Read(key, record).Select(entry => record with { Type = RecordType.Entry, Data = entry })
                : [record];
            foreach (string line in plain.Select(each => Describe(each, from)).OfType<string>())
                output.WriteLine(line);
        }
        output.WriteLine(reader.Torn is { } torn ? $"ErrUnexpectedEOF: The last record might be corrupted, error: {torn.Error}." : "EOF: All entries were processed.");
    }

    /// <returns>Null for a record before the index.</returns>
    private static string? Describe(in WalRecord record, ulong from)
    {
        switch (record.Type)
        {
            case RecordType.Metadata:
                MemberMetadata member = MemberMetadata.Read(record.Data.Span);
                return $"Metadata: {Field("NodeID", member.NodeId)}{Field("ClusterID", member.ClusterId)}";
            case RecordType.Crc:
                return $"CRC: {record.Crc}";
            case RecordType.Entry:
                Entry entry = EntryCodec.Read(record.Data);
                string data = entry.Data.IsEmpty ? "" : $"Data:{MessageText.Quote(entry.Data.Span)} ";
                return entry.Index < from ? null : $"Entry: {Field("Term", entry.Term)}{Field("Index", entry.Index)}{(entry.Type == EntryType.Normal ? "" : $"Type:Entry{entry.Type} ")}{data}";
            case RecordType.State:
                HardState state = HardStateCodec.Read(record.Data.Span);
                return state.Commit < from ? null : $"HardState: {Field("term", state.Term)}{Field("vote", state.Vote)}{Field("commit", state.Commit)}";
            case RecordType.Snapshot:
                WalSnapshot snapshot = WalSnapshot.Read(record.Data.Span);
                string members = snapshot.ConfState is null ? "" : $"conf_state:<{string.Concat(snapshot.ConfState.Voters.Select(static id => Field("voters", id)))}"
                    + $"{string.Concat(snapshot.ConfState.Learners.Select(static id => Field("learners", id)))}> ";
                return snapshot.Index < from ? null : $"Snapshot: {Field("index", snapshot.Index)}{Field("term", snapshot.Term)}{members}";
            default:
                return $"Unexpected WAL log type: {(int)record.Type}";
        }
    }

    private static string Field(string name, ulong value) => value == 0 ? "" : $"{name}:{value} ";
}
