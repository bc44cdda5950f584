using System.Buffers.Binary;
using Etcd.Bolt;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Foundation;
using Etcd.Restoring.Offline;
using Etcdutl.Pages;

namespace Etcdutl.Commands.Bbolt;

/// <summary><c>bbolt pages</c>, <c>page</c>, <c>page-item</c> and <c>dump</c>. All but the first read damaged files as well.</summary>
internal static class PageCommands
{
    private const string Line = "===============================================\n";

    public static Command Pages() => new()
    {
        Use = "pages <bbolt-file>",
        Short = "print a list of pages in bbolt database",
        Long = "Prints the kind of each page (meta, leaf, branch, freelist, free), the number of its elements, and how many more pages it takes.",
        CheckArguments = BboltCommands.Exactly(1),
        Run = static invocation =>
        {
            using BoltDatabase database = BboltCommands.Open(invocation);
            using PageFile file = PageFile.Open(Invocation.Files, database.Path);
            HashSet<ulong> free = PageAudit.FreePagesOf(file);
            ByteWriter output = invocation.Terminal.Out;
            output.Write("ID       TYPE       ITEMS  OVRFLW\n======== ========== ====== ======\n");
            ulong next;
            for (ulong id = 0; id < file.Meta.HighWater; id = next)
            {
                next = id + 1;
                string kind = "free", count = "", overflow = "";
                if (!free.Contains(id))
                {
                    // The header alone: a page that claims to be another one is listed, too.
                    var page = new RawPage(file.ReadBytes(id), database.Path, (long)id * file.PageSizeBytes);
                    (kind, count, overflow) = (page.Kind, $"{page.Count}", page.Overflow > 0 ? $"{page.Overflow}" : "");
                    next += page.Overflow;
                }
                output.Write($"{id,-8} {kind,-10} {count,-6} {overflow,-6}\n");
            }
            return Task.CompletedTask;
        },
    };

    public static Command Page() => new Command
    {
        Use = "page <bbolt-file> [pageid...]",
        Short = "page prints one or more pages in human readable format.",
        CheckArguments = BboltCommands.AtLeast(1),
        Run = static invocation =>
        {
            ulong[] ids = PageIds(invocation.Arguments.Skip(1));
            bool isAll = invocation.Flags.IsOn("all");
            if (ids.Length == 0 && !isAll)
                throw new UsageException("page id required");
            if (ids.Length > 0 && isAll)
                throw new UsageException("invalid args: either use '--all' or 'pageid...'");
            BboltCommands.RequireFile(invocation.Arguments[0]);
            using PageFile file = PageFile.Open(Invocation.Files, invocation.Arguments[0]);
            string format = invocation.Flags.Text("format-value");
            if (isAll)
            {
                for (ulong id = 0; id < file.Meta.HighWater;)
                    id += 1 + TryPrint(invocation.Terminal.Out, file, id, format, isFirst: id == 0);
            }
            for (int i = 0; i < ids.Length; i++)
                TryPrint(invocation.Terminal.Out, file, ids[i], format, isFirst: i == 0);
            return Task.CompletedTask;
        },
    }.With(
        Flag.Bool("all", value: false, "List all pages."),
        Flag.Text("format-value", "auto", $"Output format one of: {ByteFormat.Modes}. Applies to values on the leaf page."));

    public static Command PageItem() => new Command
    {
        Use = "page-item [options] <bbolt-file> pageid itemid",
        Short = "print a page item key and value in a bbolt database",
        CheckArguments = BboltCommands.Exactly(3),
        Run = static invocation =>
        {
            ulong[] numbers = PageIds(invocation.Arguments.Skip(1));
            FlagSet flags = invocation.Flags;
            if (flags.IsOn("key-only") && flags.IsOn("value-only"))
                throw new UsageException("the --key-only or --value-only flag may be set, but not both");
            BboltCommands.RequireFile(invocation.Arguments[0]);
            using PageFile file = PageFile.Open(Invocation.Files, invocation.Arguments[0]);
            RawPage page = file.Read(numbers[0]);
            if (numbers[1] >= page.Count)
                throw new OfflineException($"leafPageElement: expected item index less than {page.Count}, but got {numbers[1]}");
            if (!page.IsLeaf)
                throw new OfflineException($"leafPageElement: expected page type of 'leaf', but got '{page.Kind}'");
            RawItem item = page.Item((int)numbers[1]);
            if (!flags.IsOn("value-only"))
                invocation.Terminal.Out.WriteLine(ByteFormat.Format(item.Key.Span, flags.Text("format")));
            if (!flags.IsOn("key-only"))
                invocation.Terminal.Out.WriteLine(ByteFormat.Format(item.Value.Span, flags.Text("format")));
            return Task.CompletedTask;
        },
    }.With(
        Flag.Bool("key-only", value: false, "Print only the key"),
        Flag.Bool("value-only", value: false, "Print only the value"),
        Flag.Text("format", "auto", $"Output format one of: {ByteFormat.Modes}"));

    public static Command Dump() => new()
    {
        Use = "dump <bbolt-file> pageid [pageid...]",
        Short = "prints a hexadecimal dump of one or more pages of bbolt database.",
        CheckArguments = BboltCommands.AtLeast(2),
        Run = static invocation =>
        {
            ulong[] ids = PageIds(invocation.Arguments.Skip(1));
            BboltCommands.RequireFile(invocation.Arguments[0]);
            using PageFile file = PageFile.Open(Invocation.Files, invocation.Arguments[0]);
            for (int i = 0; i < ids.Length; i++)
            {
                if (i > 0)
                    invocation.Terminal.Out.Write(Line);
                WriteHex(invocation.Terminal.Out, file.ReadBytes(ids[i]), (long)ids[i] * file.PageSizeBytes);
            }
            return Task.CompletedTask;
        },
    };

    /// <exception cref="OfflineException">A word is not a number.</exception>
    public static ulong[] PageIds(IEnumerable<string> words) => [.. words.Where(static word => word.Length > 0).Select(static word =>
        ulong.TryParse(word, System.Globalization.NumberStyles.None, null, out ulong id) ? id
        : throw new OfflineException($"strconv.ParseUint: parsing {GoString.Quote(word)}: {(word.All(char.IsAsciiDigit) ? "value out of range" : "invalid syntax")}"))];

    /// <returns>Pages that follow and belong to this one.</returns>
    private static uint TryPrint(ByteWriter output, PageFile file, ulong id, string format, bool isFirst)
    {
        if (!isFirst)
            output.Write(Line);
        try
        {
            RawPage page = file.Read(id);
            Print(output, page, format);
            return page.Overflow;
        }
        catch (Exception damage) when (damage is OfflineException or CorruptException)
        {
            output.Write($"Printing page {id} failed: {damage.Message}. Continuing...\n");
            return 0;
        }
    }

    private static void Print(ByteWriter output, RawPage page, string format)
    {
        output.Write($"Page ID:    {page.Id}\nPage Type:  {page.Kind}\nTotal Size: {page.Bytes.Length} bytes\nOverflow pages: {page.Overflow}\n");
        switch (page.Kind)
        {
            case "meta":
                var meta = new RawMeta(page.Bytes);
                output.Write($"Version:    {meta.Version}\nPage Size:  {meta.PageSizeBytes} bytes\nFlags:      {meta.Flags:x8}\nRoot:       <pgid={meta.Root}>\n"
                    + $"Freelist:   <pgid={meta.Freelist}>\nHWM:        <pgid={meta.HighWater}>\nTxn ID:     {meta.TransactionId}\nChecksum:   {meta.Checksum:x16}\n\n");
                break;
            case "leaf" or "branch":
                output.Write($"Item Count: {page.Count}\n\n");
                foreach (RawItem item in page.Items)
                    output.Write($"{ByteFormat.Quoted(item.Key.Span)}: {Describe(page, item, format)}\n");
                output.Write("\n");
                break;
            case "freelist":
                ulong[] ids = page.FreeIds();
                output.Write($"Item Count: {ids.Length}\nOverflow: {page.Overflow}\n\n");
                foreach (ulong id in ids)
                    output.Write($"{id}\n");
                output.Write("\n");
                break;
        }
    }

    private static string Describe(RawPage page, in RawItem item, string format)
    {
        if (page.IsBranch)
            return $"<pgid={item.Child}>";
        if (!item.IsBucket)
            return ByteFormat.Format(item.Value.Span, format);
        (ulong root, ulong sequence, _) = page.Bucket(item);
        return $"<pgid={root},seq={sequence}>";
    }

    private static void WriteHex(ByteWriter output, byte[] page, long offset)
    {
        const int LineBytes = 16;
        bool isSkipping = false;
        for (int at = 0; at < page.Length; at += LineBytes)
        {
            ReadOnlySpan<byte> line = page.AsSpan(at, LineBytes);
            if (at > 0 && at < page.Length - LineBytes && line.SequenceEqual(page.AsSpan(at - LineBytes, LineBytes)))
            {
                if (!isSkipping)
                    output.Write($"{offset + at:x7} *\n");
                isSkipping = true;
                continue;
            }
            isSkipping = false;
            output.Write($"{offset + at:x7}");
            for (int i = 0; i < LineBytes; i += 2)
                output.Write($" {BinaryPrimitives.ReadUInt16BigEndian(line[i..]):x4}");
            output.Write("\n");
        }
        output.Write("\n");
    }
}
