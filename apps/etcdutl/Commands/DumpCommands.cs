using Etcd.Bolt;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Restoring.Offline;
using Etcd.Store.Backend;
using Etcdutl.Dumps;
using Etcdutl.Pages;
using Google.Protobuf;

namespace Etcdutl.Commands;

/// <summary><c>dump</c>, and etcdutl's <c>list-bucket</c>, <c>iterate-bucket</c> and <c>hash</c>: what the files of a stopped member hold. Nothing is
/// written.</summary>
internal static class DumpCommands
{
    private const string Damaged = "the file is damaged; `etcdutl dump scan-keys` shows the keys that can still be read";

    public static Command Create() => new Command
    {
        Use = "dump <subcommand>",
        Short = "Prints what the files of a stopped member hold",
    }.Add(DumpLogCommand.Create(), Database(), ScanKeys());

    public static Command ListBucket() => new()
    {
        Use = "list-bucket [data dir or db file path]",
        Short = "bucket lists all buckets.",
        CheckArguments = Arguments(1, 1),
        Run = static invocation =>
        {
            using BoltDatabase database = Open(invocation);
            foreach (string bucket in BucketsOf(database))
                invocation.Terminal.Out.WriteLine(bucket);
            return Task.CompletedTask;
        },
    };

    public static Command IterateBucket() => new Command
    {
        Use = "iterate-bucket [data dir or db file path] [bucket name]",
        Short = "iterate-bucket lists key-value pairs in reverse order.",
        CheckArguments = Arguments(2, 2),
        Run = static invocation =>
        {
            bool isDecoded = invocation.Flags.IsOn("decode");
            using BoltDatabase database = Open(invocation);
            Print(invocation, database, invocation.Arguments[1], (bucket, key, value) => isDecoded ? RecordText.Decoded(bucket, key, value) : RecordText.Raw(key, value));
            return Task.CompletedTask;
        },
    }.With(Limit(), Flag.Bool("decode", value: false, "true to decode Protocol Buffer encoded data"));

    public static Command Hash() => new()
    {
        Use = "hash [data dir or db file path]",
        Short = "hash computes the hash of db file.",
        CheckArguments = Arguments(1, 1),
        Run = static invocation =>
        {
            using BoltDatabase database = Open(invocation);
            using BoltReadTransaction transaction = database.BeginRead();
            DatabaseFormat format = DatabaseFormat.Read(transaction, invocation.Keys, database.Path);
            invocation.Terminal.Out.Write($"db path: {database.Path}\nHash: {BackendHash.Compute(transaction, format)}\n");
            return Task.CompletedTask;
        },
    };

    /// <summary>Whether <c>--write-out</c> asks for one JSON object per line.</summary>
    /// <exception cref="ExitException">It asks for another format than that or text.</exception>
    public static bool IsJson(Invocation invocation) => invocation.Flags.Text("write-out") switch
    {
        "json" => true,
        "simple" => false,
        _ => throw new ExitException(ExitCode.BadFeature, "unsupported output format: give simple or json"),
    };

    public static Func<IReadOnlyList<string>, string?> Arguments(int least, int most) => arguments =>
        arguments.Count >= least && arguments.Count <= most ? null
        : least == most ? $"accepts {least} arg(s), received {arguments.Count}"
        : $"accepts between {least} and {most} arg(s), received {arguments.Count}";

    private delegate string Teller(string bucket, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    private static Command Database() => new Command
    {
        Use = "db [data dir or db file path] [bucket name]",
        Short = "Prints the records of one bucket or all, the newest first; -w json prints one object per line",
        CheckArguments = Arguments(1, 2),
        Run = static invocation =>
        {
            bool isJson = IsJson(invocation);
            using BoltDatabase database = Open(invocation);
            foreach (string bucket in invocation.Arguments.Count == 2 ? [invocation.Arguments[1]] : BucketsOf(database))
            {
                Print(invocation, database, bucket, isJson ? RecordText.Json : RecordText.Decoded, isJson ? "" : $"bucket {bucket}:\n");
            }
            return Task.CompletedTask;
        },
    }.With(Limit());

    private static Command ScanKeys() => new()
    {
        Use = "scan-keys [data dir or db file path] [start revision]",
        Short = "Prints every key-value pair in the pages of a database, also of a damaged one and from pages that are free",
        CheckArguments = Arguments(1, 2),
        Run = static invocation =>
        {
            ulong from = invocation.Arguments.Count == 2 ? Bbolt.PageCommands.PageIds([invocation.Arguments[1]])[0] : 0;
            using PageFile file = PageFile.Open(Invocation.Files, FindDatabase(invocation));
            DatabaseFormat format = FormatOfDamaged(FindDatabase(invocation), invocation.Keys);
            ulong next;
            for (ulong id = 2; id < file.Meta.HighWater; id = next)
            {
                next = id + 1;
                try
                {
                    RawPage page = file.Read(id);
                    if (!page.IsLeaf)
                        continue;
                    next += page.Overflow;
                    Scan(invocation, format, page, id, from);
                }
                catch (Exception damage) when (damage is OfflineException or CorruptException or InvalidProtocolBufferException)
                {
                    invocation.Terminal.Error.Write($"Reading page {id} failed: {damage.Message}. Continuing...\n");
                }
            }
            return Task.CompletedTask;
        },
    };

    private static DatabaseFormat FormatOfDamaged(string path, Keyring keys)
    {
        byte[]? header;
        try
        {
            header = DatabasePeek.ReadKeyHeader(Invocation.Files, path);
        }
        catch (Exception unreadable) when (unreadable is CorruptException or BoltException or BackendLockedException)
        {
            header = null; // If the file is encrypted, each page will say that it cannot be read.
        }
        return new DatabaseFormat(header is null ? null : keys.Open(header, path), path);
    }

    private static void Scan(Invocation invocation, DatabaseFormat format, RawPage page, ulong id, ulong from)
    {
        for (int i = 0; i < page.Count; i++)
        {
            RawItem item = page.Item(i);
            // A small bucket has its page inside another one.
            if (item.IsBucket && page.Bucket(item).Inline is { } inline)
                Scan(invocation, format, inline, id, from);
            // Pages of other buckets have other keys.
            if (item.IsBucket || item.Key.Length is not (RevisionKey.Bytes or RevisionKey.TombstoneBytes) || item.Key.Span[sizeof(long)] != '_')
                continue;
            if ((ulong)RevisionKey.Parse(item.Key.Span, out _).Main < from)
                continue;
            string record = RecordText.Decoded("key", item.Key.Span, format.ReadRecord(item.Key.Span, item.Value.Span));
            invocation.Terminal.Out.Write($"pageID={id}, index={i}/{page.Count - 1}, {record}\n");
        }
    }

    private static Flag Limit() => Flag.Unsigned("limit", 0, "max number of key-value pairs to iterate (0 to iterate all)");

    private static void Print(Invocation invocation, BoltDatabase database, string bucket, Teller tell, string headline = "")
    {
        ulong left = invocation.Flags.Unsigned("limit");
        using BoltReadTransaction transaction = database.BeginRead();
        if (!transaction.TryGetBucket(GoString.Encode(bucket), out _))
            throw new OfflineException($"got nil bucket for {bucket}", $"the buckets are {string.Join(", ", BucketsOf(database))}");
        invocation.Terminal.Out.Write(headline);
        try
        {
            StoredRecords.Visit(transaction, GoString.Encode(bucket), invocation.Keys, database.Path, (key, value) =>
            {
                invocation.Terminal.Out.WriteLine(tell(bucket, key, value));
                return --left != 0;
            });
        }
        catch (Exception damage) when (damage is CorruptException or InvalidProtocolBufferException)
        {
            throw new OfflineException($"bucket {bucket}: {damage.Message}", Damaged, damage);
        }
    }

    private static List<string> BucketsOf(BoltDatabase database)
    {
        List<string> names = [];
        using BoltReadTransaction transaction = database.BeginRead();
        BoltCursor cursor = transaction.Cursor();
        for (bool more = cursor.First(); more; more = cursor.Next())
            names.Add(GoString.Decode(cursor.Key));
        return names;
    }

    private static BoltDatabase Open(Invocation invocation) => invocation.Databases.Read(FindDatabase(invocation));

    /// <summary>The database that the first argument names or that is in the data directory that it names.</summary>
    private static string FindDatabase(Invocation invocation)
    {
        string path = invocation.Arguments[0];
        if (!Path.Exists(path))
            throw new OfflineException($"{GoString.Quote(path)} does not exist");
        path = Directory.Exists(path) ? MemberFolders.Of(path).Database : path;
        return File.Exists(path) ? path : throw new OfflineException($"{GoString.Quote(path)} does not exist", "name a data directory, the one that has `member` in it, or a database file");
    }
}
