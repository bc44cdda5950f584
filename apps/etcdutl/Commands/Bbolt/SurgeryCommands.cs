using Etcd.Bolt;
using Etcd.Bolt.Format;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Restoring.Offline;
using Etcdutl.Pages;

namespace Etcdutl.Commands.Bbolt;

/// <summary><c>bbolt surgery</c>: changes a copy of a damaged database by hand.</summary>
internal static class SurgeryCommands
{
    private const string Output = "path to the filePath db file";
    private const string Rebuild = "Please consider executing `etcdutl bbolt surgery freelist abandon ...`\n";

    // What `meta update` may change.
    private static readonly string[] s_fields = ["pageSize", "root", "freelist", "pgid"];

    public static Command Create() => new Command { Use = "surgery <subcommand>", Short = "surgery related commands" }.Add(
        Change("revert-meta-page <bbolt-file>", "Revert the meta page to revert the changes performed by the latest transaction", static (_, file) =>
        {
            PageSurgery.RevertMeta(file);
            return "The meta page is reverted.\n";
        }),
        Change("copy-page <bbolt-file>", "Copy page from the source page Id to the destination page Id", CopyPage).With(
            Flag.Unsigned("from-page", 0, "source page Id").Needed(), Flag.Unsigned("to-page", 0, "destination page Id").Needed()),
        Change("clear-page <bbolt-file>", "Clears all elements from the given page, which can be a branch or leaf page", static (flags, file) =>
            Clear(flags, file, 0, -1) + $"The page ({flags.Unsigned("pageId")}) was cleared\n").With(Flag.Unsigned("pageId", 0, "page Id").Needed()),
        Change("clear-page-elements <bbolt-file>", "Clears elements from the given page, which can be a branch or leaf page", ClearElements).With(
            Flag.Unsigned("pageId", 0, "page id").Needed(),
            Flag.Number("from-index", 0, "start element index (included) to clear, starting from 0").Needed(),
            Flag.Number("to-index", 0, "end element index (excluded) to clear, starting from 0, -1 means to the end of page").Needed()),
        new Command { Use = "freelist <subcommand>", Short = "freelist related surgery commands" }.Add(
            Change("abandon <bbolt-file>", "Abandon the freelist from both meta pages", static (_, file) =>
            {
                PageSurgery.AbandonFreelist(file);
                return "The freelist was abandoned in both meta pages.\nIt may cause some delay on next startup because bbolt needs to scan the whole db to reconstruct the free list.\n";
            }),
            RebuildFreelist()),
        new Command { Use = "meta <subcommand>", Short = "meta page related surgery commands" }.Add(ValidateMeta(), UpdateMeta()));

    /// <summary>A command that copies the database and changes the copy.</summary>
    private static Command Change(string use, string summary, Func<FlagSet, PageFile, string> change) => new Command
    {
        Use = use,
        Short = summary,
        CheckArguments = BboltCommands.Exactly(1),
        Run = invocation =>
        {
            BboltCommands.RequireFile(invocation.Arguments[0]);
            using OutputFile output = OutputFile.Copy(invocation.Arguments[0], invocation.Flags.Text("output"));
            string said;
            using (PageFile file = PageFile.Open(Invocation.Files, output.DraftPath, isForChanges: true))
            {
                said = change(invocation.Flags, file);
                file.Sync();
            }
            output.Keep();
            invocation.Terminal.Out.Write(said);
            return Task.CompletedTask;
        },
    }.With(OutputFile.Flag(Output));

    private static string CopyPage(FlagSet flags, PageFile file)
    {
        (ulong from, ulong to) = (flags.Unsigned("from-page"), flags.Unsigned("to-page"));
        if (from == to)
            throw new OfflineException($"'--from-page' and '--to-page' have the same value: {from}");
        // A page far after the end would make a file of any size.
        if (to >= file.Meta.HighWater)
            throw new OfflineException($"page {to} is not in the file: the last one is {file.Meta.HighWater - 1}");
        string warning = file.Meta.HasFreelist ? $"WARNING: the free list might have changed.\n{Rebuild}" : "";
        PageSurgery.CopyPage(file, from, to);
        return $"{warning}The page {from} was successfully copied to page {to}\n";
    }

    private static string ClearElements(FlagSet flags, PageFile file)
    {
        (long from, long to) = (flags.Number("from-index"), flags.Number("to-index"));
        return Clear(flags, file, (int)Math.Clamp(from, int.MinValue, int.MaxValue), (int)Math.Clamp(to, int.MinValue, int.MaxValue))
            + $"All elements in [{from}, {to}) in page {flags.Unsigned("pageId")} were cleared\n";
    }

    private static string Clear(FlagSet flags, PageFile file, int from, int to)
    {
        ulong id = flags.Unsigned("pageId");
        if (id < PageId.FirstData)
            throw new OfflineException($"the pageId must be at least {PageId.FirstData}, but got {id}");
        return PageSurgery.ClearElements(file, id, from, to)
            ? $"WARNING: The clearing has abandoned some pages that are not yet referenced from free list.\n{Rebuild}"
            : "";
    }

    private static Command RebuildFreelist() => new Command
    {
        Use = "rebuild <bbolt-file>",
        Short = "Rebuild the freelist",
        CheckArguments = BboltCommands.Exactly(1),
        Run = static invocation =>
        {
            string source = invocation.Arguments[0];
            BboltCommands.RequireFile(source);
            using (PageFile file = PageFile.Open(Invocation.Files, source))
            {
                if (file.Meta.HasFreelist)
                    throw new OfflineException("the file already has freelist, please consider to abandon the freelist to forcibly rebuild it");
            }
            using OutputFile output = OutputFile.Copy(source, invocation.Flags.Text("output"));
            using (BoltDatabase database = BoltDatabase.Open(Invocation.Files, output.DraftPath, new BoltOptions { NoFreelistSync = false }))
            using (BoltWriteTransaction transaction = database.BeginWrite())
                transaction.Commit(); // Stores the list that opening it has found.
            output.Keep();
            invocation.Terminal.Out.Write("The freelist was successfully rebuilt.\n");
            return Task.CompletedTask;
        },
    }.With(OutputFile.Flag(Output));

    private static Command ValidateMeta() => new()
    {
        Use = "validate <bbolt-file>",
        Short = "Validate both meta pages",
        CheckArguments = BboltCommands.Exactly(1),
        Run = static invocation =>
        {
            BboltCommands.RequireFile(invocation.Arguments[0]);
            using PageFile file = PageFile.OpenUnchecked(Invocation.Files, invocation.Arguments[0]);
            for (int slot = 0; slot <= 1; slot++)
            {
                invocation.Terminal.Out.Write(new RawMeta(file.ReadMetaPage(slot, file.PageSizeBytes)).Fault is { } fault
                    ? $"WARNING: The meta page {slot} isn't valid: {fault}!\n"
                    : $"The meta page {slot} is valid!\n");
            }
            return Task.CompletedTask;
        },
    };

    private static Command UpdateMeta() => new Command
    {
        Use = "update <bbolt-file>",
        Short = "Update fields in meta pages",
        CheckArguments = BboltCommands.Exactly(1),
        Run = static invocation =>
        {
            ulong slot = invocation.Flags.Unsigned("meta-page");
            if (slot > 1)
                throw new OfflineException($"invalid meta page id: {slot}");
            (string Name, ulong Value)[] fields = [.. invocation.Flags.List("fields").Select(ParseField)];
            BboltCommands.RequireFile(invocation.Arguments[0]);
            using OutputFile output = OutputFile.Copy(invocation.Arguments[0], invocation.Flags.Text("output"));
            string said;
            using (PageFile file = PageFile.OpenUnchecked(Invocation.Files, output.DraftPath, isForChanges: true))
            {
                byte[] page = file.ReadMetaPage((int)slot, file.PageSizeBytes);
                byte[] before = [.. page];
                Set(new RawMeta(page), fields);
                bool isChanged = fields.Length > 0 || !page.AsSpan().SequenceEqual(before);
                file.WriteMetaPage((int)slot, file.PageSizeBytes, page);
                file.Sync();
                said = isChanged ? $"The meta page {slot} has been updated!\n" : "Nothing changed!\n";
                if (slot == 1 && new RawMeta(page).PageSizeBytes is uint size && size != file.PageSizeBytes)
                    said = $"WARNING: The page size ({file.PageSizeBytes}) in the first meta page doesn't match the second meta page ({size})\n{said}";
            }
            output.Keep();
            invocation.Terminal.Out.Write(said);
            return Task.CompletedTask;
        },
    }.With(
        OutputFile.Flag(Output),
        Flag.List("fields", "", "comma separated list of fields (supported fields: pageSize, root, freelist and pgid) to be updated, and each item is a colon-separated key-value pair"),
        Flag.Unsigned("meta-page", 0, "the meta page ID to operate on, valid values are 0 and 1", "uint32", uint.MaxValue));

    private static (string Name, ulong Value) ParseField(string field)
    {
        if (field.Split(':') is not [string name, string text])
            throw new OfflineException($"invalid key-value pair: {field}");
        if (!s_fields.Contains(name))
            throw new OfflineException($"field {GoString.Quote(name)} isn't allowed to be updated");
        return ulong.TryParse(text, System.Globalization.NumberStyles.None, null, out ulong value) ? (name, value)
            : throw new OfflineException($"invalid value {GoString.Quote(text)} for field {GoString.Quote(name)}");
    }

    private static void Set(RawMeta meta, (string Name, ulong Value)[] fields)
    {
        foreach ((string name, ulong value) in fields)
        {
            switch (name)
            {
                case "pageSize":
                    meta.PageSizeBytes = (uint)value;
                    break;
                case "root":
                    (meta.Root, meta.RootSequence) = (value, 0);
                    break;
                case "freelist":
                    meta.Freelist = value;
                    break;
                default:
                    meta.HighWater = value;
                    break;
            }
        }
        meta.Magic = RawMeta.RightMagic;
        meta.Version = RawMeta.RightVersion;
        meta.Flags = PageFormat.MetaFlag; // Compat: nothing reads them, and bbolt's own commits write 0.
        meta.Checksum = meta.RightChecksum;
    }
}
