using Etcd.Bolt;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Foundation.GoText;
using Etcd.Restoring.Offline;
using Etcdutl.Pages;

namespace Etcdutl.Commands.Bbolt;

/// <summary><c>bbolt</c>: the tool of the database's format, for files that no server has open.</summary>
internal static class BboltCommands
{
    public static Command Create() => new Command
    {
        Use = "bbolt <subcommand>",
        Short = "Inspects bbolt databases, page by page if they are damaged",
    }.Add(
        Check(), Info(), Buckets(), Keys(), Get(), Inspect(), Compact(), StatsCommand.Create(),
        PageCommands.Pages(), PageCommands.Page(), PageCommands.PageItem(), PageCommands.Dump(), SurgeryCommands.Create());

    private static Command Check() => new Command
    {
        Use = "check <bbolt-file>",
        Short = "verify integrity of bbolt database data",
        CheckArguments = Exactly(1),
        Run = static invocation =>
        {
            using BoltDatabase database = Open(invocation);
            using PageFile file = PageFile.Open(Invocation.Files, database.Path);
            int faults = 0;
            var audit = new PageAudit(file, text =>
            {
                faults++;
                invocation.Terminal.Out.WriteLine(text);
            });
            if (invocation.Flags.Unsigned("from-page") is > 0 and ulong from)
                audit.Run(from);
            else
                audit.Run();
            invocation.Terminal.Out.WriteLine(faults == 0 ? "OK" : $"{faults} errors found");
            if (faults > 0)
                throw new OfflineException("invalid value", "the file is damaged: use another copy, or restore a snapshot");
            return Task.CompletedTask;
        },
    }.With(Flag.Unsigned("from-page", 0, "check db integrity starting from the given page ID"));

    private static Command Info() => new()
    {
        Use = "info <bbolt-file>",
        Short = "prints basic information about the bbolt database.",
        CheckArguments = Exactly(1),
        Run = static invocation =>
        {
            using BoltDatabase database = Open(invocation);
            invocation.Terminal.Out.WriteLine($"Page Size: {database.PageSizeBytes}");
            return Task.CompletedTask;
        },
    };

    private static Command Buckets() => new()
    {
        Use = "buckets <bbolt-file>",
        Short = "print a list of buckets in bbolt database",
        CheckArguments = Exactly(1),
        Run = static invocation =>
        {
            using BoltDatabase database = Open(invocation);
            using BoltReadTransaction transaction = database.BeginRead();
            BoltCursor cursor = transaction.Cursor();
            for (bool more = cursor.First(); more; more = cursor.Next())
                invocation.Terminal.Out.WriteLine(GoString.Decode(cursor.Key));
            return Task.CompletedTask;
        },
    };

    private static Command Keys() => new Command
    {
        Use = "keys <bbolt-file> <buckets>",
        Short = "print a list of keys in the given (sub)bucket in bbolt database",
        CheckArguments = AtLeast(2),
        Run = static invocation =>
        {
            using BoltDatabase database = Open(invocation);
            using BoltReadTransaction transaction = database.BeginRead();
            BoltCursor cursor = Find(transaction, invocation.Arguments.Skip(1)).Cursor();
            for (bool more = cursor.First(); more; more = cursor.Next())
                invocation.Terminal.Out.WriteLine(ByteFormat.Format(cursor.Key, invocation.Flags.Text("format")));
            return Task.CompletedTask;
        },
    }.With(Flag.Text("format", "auto", $"Output format one of: {ByteFormat.Modes}", 'f'));

    private static Command Get() => new Command
    {
        Use = "get PATH [BUCKET..] KEY",
        Short = "get the value of a key from a (sub)bucket in a bbolt database",
        CheckArguments = AtLeast(3),
        Run = static invocation =>
        {
            byte[] key = ByteFormat.Parse(invocation.Arguments[^1], invocation.Flags.Text("parse-format"));
            if (key.Length == 0)
                throw new OfflineException("key is required: key required");
            using BoltDatabase database = Open(invocation);
            using BoltReadTransaction transaction = database.BeginRead();
            if (!Find(transaction, invocation.Arguments.Skip(1).SkipLast(1)).TryGet(key, out ReadOnlySpan<byte> value))
                throw new OfflineException($"Error key not found for key: {GoString.Quote(key)} hex: \"{Convert.ToHexStringLower(key)}\"");
            invocation.Terminal.Out.WriteLine(ByteFormat.Format(value, invocation.Flags.Text("format")));
            return Task.CompletedTask;
        },
    }.With(
        Flag.Text("parse-format", "ascii-encoded", "Input format one of: ascii-encoded|hex"),
        Flag.Text("format", "auto", $"Output format one of: {ByteFormat.Modes}"));

    private static Command Inspect() => new()
    {
        Use = "inspect <bbolt-file>",
        Short = "inspect the structure of the database",
        CheckArguments = Exactly(1),
        Run = static invocation =>
        {
            using BoltDatabase database = Open(invocation);
            using BoltReadTransaction transaction = database.BeginRead();
            Describe(invocation.Terminal.Out, "root"u8, transaction.Cursor(), transaction.Bucket, "");
            invocation.Terminal.Out.Write("\n");
            return Task.CompletedTask;
        },
    };

    private static Command Compact() => new Command
    {
        Use = "compact [options] -o <dst-bbolt-file> <src-bbolt-file>",
        Short = "creates a compacted copy of the database from source path to the destination path, preserving the original.",
        CheckArguments = Exactly(1),
        CleansUp = true,
        Run = static invocation =>
        {
            using BoltDatabase database = Open(invocation);
            long before = new FileInfo(database.Path).Length;
            string path = invocation.Flags.Text("output");
            using OutputFile output = OutputFile.Create(database.Path, path);
            database.CompactTo(output.DraftPath, cancellation: invocation.Interrupted);
            output.Keep();
            long after = new FileInfo(path).Length;
            invocation.Terminal.Out.WriteLine(FormattableString.Invariant($"{before} -> {after} bytes (gain={(double)before / after:f2}x)"));
            return Task.CompletedTask;
        },
    }.With(OutputFile.Flag("", 'o'));

    /// <summary>Opens the file that the first argument names; a server that has it open is waited for and then named.</summary>
    /// <exception cref="OfflineException">It is missing, in use or no database.</exception>
    public static BoltDatabase Open(Invocation invocation)
    {
        RequireFile(invocation.Arguments[0]);
        return invocation.Databases.Read(invocation.Arguments[0]);
    }

    /// <exception cref="OfflineException">There is no such file.</exception>
    public static void RequireFile(string path)
    {
        if (!Path.Exists(path))
            throw new OfflineException($"source database file {GoString.Quote(path)} doesn't exist");
    }

    public static Func<IReadOnlyList<string>, string?> Exactly(int count) =>
        arguments => arguments.Count == count ? null : $"accepts {count} arg(s), received {arguments.Count}";

    public static Func<IReadOnlyList<string>, string?> AtLeast(int count) =>
        arguments => arguments.Count >= count ? null : $"requires at least {count} arg(s), only received {arguments.Count}";

    private static BoltBucket Find(BoltReadTransaction transaction, IEnumerable<string> path)
    {
        byte[][] names = [.. path.Select(GoString.Encode)];
        BoltBucket bucket = transaction.Bucket(names[0]);
        foreach (byte[] name in names.AsSpan(1))
            bucket = bucket.Bucket(name);
        return bucket;
    }

    private delegate BoltBucket Lookup(ReadOnlySpan<byte> name);

    private static void Describe(ByteWriter output, ReadOnlySpan<byte> name, BoltCursor cursor, Lookup find, string indent)
    {
        long keys = 0;
        List<byte[]> inside = [];
        for (bool more = cursor.First(); more; more = cursor.Next())
        {
            if (cursor.IsBucket)
                inside.Add(cursor.Key.ToArray());
            else
                keys++;
        }
        output.Write($"{indent}{{\n{indent}    \"name\": {GoJson.Quote(GoString.Decode(name))},\n{indent}    \"keyN\": {keys}");
        for (int i = 0; i < inside.Count; i++)
        {
            output.Write(i == 0 ? $",\n{indent}    \"buckets\": [\n" : ",\n");
            BoltBucket bucket = find(inside[i]);
            Describe(output, inside[i], bucket.Cursor(), bucket.Bucket, indent + "        ");
        }
        output.Write(inside.Count == 0 ? $"\n{indent}}}" : $"\n{indent}    ]\n{indent}}}");
    }
}
