using Etcd.Archive;
using Etcd.Archive.Stores;
using Etcd.Audit;
using Etcd.Audit.Format;
using Etcd.Audit.Reading;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Cryptography;

namespace Etcdutl.Audit;

/// <summary><c>audit verify</c>.</summary>
internal static class VerifyCommand
{
    private const int ShownProblems = 20;

    public static Command Create() => new Command
    {
        Use = "verify <file>...",
        Short = "Finds edited, removed and reordered lines in the audit logs of any members",
        Run = RunAsync,
    }.With(
        Flag.Text("archive-url", "", "The members' archive, whose checkpoints give their keys and show a cut end"),
        Flag.List("checkpoint", "", "Files with a checkpoint that was kept elsewhere, such as DATA-DIR/audit/checkpoint"),
        Flag.List("public-key", "", "The members' public keys, in hex, as they log them at their start"));

    private static async Task RunAsync(Invocation invocation)
    {
        AuditFile[] files = AuditCommands.FilesOf(invocation, "etcdutl audit verify FILE... [--archive-url URL]");
        invocation.RequireSimpleFormat();
        if (!OpenSslLibrary.IsPresent)
            throw new AuditException(OpenSslLibrary.Problem, OpenSslLibrary.Cure);
        IReadOnlyList<string> keys = invocation.Flags.List("public-key");
        if (keys.FirstOrDefault(static key => key.Length != 2 * Ed25519Key.KeyBytes || !key.All(char.IsAsciiHexDigit)) is { } wrong)
            throw CommandRun.BadArguments($"--public-key {wrong} is not 64 hex digits");
        List<AuditLine> kept = [.. invocation.Flags.List("checkpoint").Select(static path => Parse(File.ReadAllBytes(path), path))];
        if (invocation.Flags.IsChanged("archive-url"))
            kept.AddRange(await FetchAsync(invocation.Flags.Text("archive-url"), invocation.Interrupted));
        Verification found = ChainVerifier.Verify(files, keys, kept);
        IEnumerable<string> lines =
        [
            .. found.Chains.SelectMany(Describe),
            .. found.Notes.Select(static note => $"note: {note}"),
            .. found.Problems.Take(ShownProblems).Select(static problem => $"problem: {problem}"),
        ];
        foreach (string line in lines)
            invocation.Terminal.Out.WriteLine(line);
        if (found.Problems.Count > 0)
        {
            throw new AuditException(
                $"the audit log is not intact: {Plural.Of(found.Problems.Count, "problem")}",
                "check that all rotated files were given; then compare with another copy, and with the other members' logs");
        }
        if (found.Chains.Count == 0)
            throw new AuditException("the files are empty", "name the members' --audit-log-path and the rotated files beside it");
        invocation.Terminal.Out.WriteLine("no problem found");
    }

    private static IEnumerable<string> Describe(ChainReport chain)
    {
        yield return $"member {chain.First.Text("member")}, chain {chain.First.Chain}: seq {chain.FirstSequence} to {chain.LastSequence}";
        yield return $"  signed   up to seq {chain.LastSigned.Sequence}, {chain.LastSigned.Text("time")}"
            + (chain.LastSequence > chain.LastSigned.Sequence ? "; the later lines are not signed yet" : "");
        yield return $"  key      {chain.First.PublicKey}"
            + (chain.IsTrusted ? "" : " (not checked: give --archive-url, --checkpoint or --public-key)");
        yield return chain.Kept is { } kept
            ? $"  end      compared with the checkpoint of {kept.Text("time")}"
            : "  end      not checked: only --archive-url or --checkpoint can show that it was cut off";
        if (chain.FirstSequence > 1)
            yield return $"  start    seq 1 to {chain.FirstSequence - 1} are not in these files";
        if (chain.Lost + chain.LostAtMost > 0)
        {
            yield return $"  lost     {Plural.Of(chain.Lost, "line")}"
                + (chain.LostAtMost > 0 ? $", and up to {chain.LostAtMost} more that the member could not count" : "");
        }
    }

    /// <summary>The newest checkpoint of each chain. A signature covers all lines before it, so older ones would add nothing.</summary>
    private static async Task<List<AuditLine>> FetchAsync(string url, CancellationToken cancellationToken)
    {
        using IObjectStore store = ObjectStores.Open(url);
        List<AuditLine> newest = [];
        foreach (string chain in await store.ListAsync(ArchivedCheckpoints.Root, cancellationToken))
        {
            string folder = ArchivedCheckpoints.FolderOf(chain);
            // The member may replace the newest between the listing and the read.
            foreach (string name in (await store.ListAsync(folder, cancellationToken)).Reverse()
                .Where(static name => name.All(char.IsAsciiDigit)))
            {
                if (await store.ReadAsync($"{folder}/{name}", ArchivedCheckpoints.MaxBytes, cancellationToken) is not { } bytes)
                    continue;
                newest.Add(Parse(bytes, $"{url}/{folder}/{name}"));
                break;
            }
        }
        return newest.Count > 0 ? newest : throw new AuditException(
            $"{url} holds no audit checkpoint", "use the --archive-url of members that run with --audit-log-path");
    }

    private static AuditLine Parse(ReadOnlySpan<byte> bytes, string source) =>
        AuditLine.Parse(bytes[(bytes.StartsWith("\ufeff"u8) ? 3 : 0)..].Trim("\r\n "u8)) is { IsCheckpoint: true } line
            && line.HasValidSignature()
            ? line
            : throw new AuditException($"{source} is not a checkpoint with a valid signature", "use an unchanged copy of one signed line");
}
