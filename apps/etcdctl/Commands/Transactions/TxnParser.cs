using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Protocol.Rpc;

namespace Etcdctl.Commands.Transactions;

/// <summary>Reads the lines of a transaction: <c>mod("key") &gt; "5"</c>, <c>put key value</c>, …</summary>
internal static class TxnParser
{
    // It only finds a line's command by its name. Flags keep their values, so each line gets new ones.
    private static readonly Command s_root = new Command { Use = "txn", Short = "" }.Add(Named("get"), Named("put"), Named("del"));

    /// <summary>The quote inside which a comparison ends; null if it ends outside of quotes.</summary>
    public static char? OpenQuote(string line)
    {
        bool isOpen = false;
        for (int at = 0; at < line.Length; at++)
        {
            if (line[at] == '\\' && isOpen)
                at++;
            else if (line[at] == '"')
                isOpen = !isOpen;
        }
        return isOpen ? '"' : null;
    }

    public static Compare ParseCompare(string line)
    {
        // Line breaks are only left inside quotes, where they are part of the value.
        line = line.Replace("\n", "\\n", StringComparison.Ordinal);
        int parenthesis = line.IndexOf('(', StringComparison.Ordinal);
        if (parenthesis < 0)
            throw Invalid($"malformed comparison: {line}");
        string target = line[..parenthesis];
        (string key, string op, string value) = ParseRest(line, target, line[(parenthesis + 1)..]);
        var compare = new Compare { Key = KvRequests.Bytes(key), Result = ParseOperator(line, op) };
        switch (target)
        {
            case "ver" or "version":
                compare.Target = Compare.Types.CompareTarget.Version;
                compare.Version = Number(line, value);
                break;
            case "c" or "create":
                compare.Target = Compare.Types.CompareTarget.Create;
                compare.CreateRevision = Number(line, value);
                break;
            case "m" or "mod":
                compare.Target = Compare.Types.CompareTarget.Mod;
                compare.ModRevision = Number(line, value);
                break;
            case "val" or "value":
                compare.Target = Compare.Types.CompareTarget.Value;
                compare.Value = KvRequests.Bytes(value);
                break;
            case "lease":
                compare.Target = Compare.Types.CompareTarget.Lease;
                compare.Lease = LeaseNumber(line, value);
                break;
            default:
                throw Invalid($"malformed comparison: {line} (unknown target {target})");
        }
        return compare;
    }

    public static RequestOp ParseOperation(string line)
    {
        List<string> words = WordSplitter.Split(line);
        if (words.Count < 2)
            throw Invalid($"invalid txn compare request: {line}");
        (Command command, List<string> rest) = CommandLine.Find(s_root, words);
        try
        {
            FlagSet flags = Named(command.Name).Flags;
            flags.Parse(rest);
            switch (command.Name)
            {
                case "get": return new RequestOp { RequestRange = KvRequests.Get(flags) };
                case "put": return new RequestOp { RequestPut = KvRequests.Put(flags, Stream.Null) };
                case "del": return new RequestOp { RequestDeleteRange = KvRequests.Delete(flags, out _) };
            }
        }
        catch (Exception problem) when (problem is UsageException or HelpRequestedException)
        {
            // The error below is about the whole line.
        }
        throw Invalid($"invalid txn request: {line}");
    }

    private static Command Named(string name)
    {
        var command = new Command { Use = name, Short = "" };
        return name switch
        {
            "get" => KvRequests.AddGetFlags(command),
            "put" => KvRequests.AddPutFlags(command),
            _ => KvRequests.AddDeleteFlags(command),
        };
    }

    private static (string Key, string Op, string Value) ParseRest(string line, string target, string rest)
    {
        string op = "";
        string value = "";
        bool hasKey = GoString.TryUnquote(rest, out string key, out int used);
        if (hasKey && rest.AsSpan(used).StartsWith(")"))
        {
            ReadOnlySpan<char> after = rest.AsSpan(used + 1).TrimStart(' ');
            int space = after.IndexOf(' ');
            op = (space < 0 ? after : after[..space]).ToString();
            if (space >= 0 && GoString.TryUnquote(after[space..].TrimStart(' '), out value, out _))
                return (key, op, value);
        }
        throw Invalid($"malformed comparison: {line}; got {target}({GoString.Quote(key)}) {op} {GoString.Quote(value)}");
    }

    private static Compare.Types.CompareResult ParseOperator(string line, string op) => op switch
    {
        "=" => Compare.Types.CompareResult.Equal,
        "!=" => Compare.Types.CompareResult.NotEqual,
        ">" => Compare.Types.CompareResult.Greater,
        "<" => Compare.Types.CompareResult.Less,
        // Go's tool crashes here.
        _ => throw Invalid($"malformed comparison: {line} (unknown operator {op})"),
    };

    private static long Number(string line, string value) => GoNumber.ParseProblem(value, autoBase: false) is null
        ? GoNumber.Parse(value, autoBase: false)
        : throw Invalid($"invalid txn compare request: {line}");

    private static long LeaseNumber(string line, string value) => GoNumber.TryParseHex(value, out long lease, out _)
        ? lease
        : throw Invalid($"invalid txn compare request: {line}");

    private static ExitException Invalid(string message) => new(ExitCode.InvalidInput, message);
}
