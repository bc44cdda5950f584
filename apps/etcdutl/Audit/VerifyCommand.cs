using Etcd.Audit;
using Etcd.Audit.Format;
using Etcd.Audit.Reading;
using Etcd.Cli;
using Etcd.Cli.Text;

namespace Etcdutl.Audit;

/// <summary><c>audit verify</c>.</summary>
internal static class VerifyCommand
{
    private const int Shown = 20;

    /// <summary>A running member signs at least every minute.</summary>
    private static readonly TimeSpan s_signingDelay = TimeSpan.FromMinutes(2);

    public static Command Create() => new Command
    {
        Use = "verify <file>...",
        Short = "Finds edited, removed and reordered lines in the audit logs of any members",
        Long = """
            Finds edited, removed and reordered lines in the audit logs of any members. A log that was cut off shows only beside a later
            checkpoint: that of the member on this machine, or those of --archive-url or --checkpoint.

            Exit code 0: all is verified; 1: the log is not intact; 3: no problem was found, but lines are missing or not verified.
            """,
        Run = RunAsync,
    }.With(Evidence.Flags());

    private static async Task RunAsync(Invocation invocation)
    {
        AuditFile[] files = AuditCommands.FilesOf(invocation, "etcdutl audit verify FILE... [--archive-url URL]");
        invocation.RequireSimpleOrJson();
        SignatureSupport.Require();
        using Evidence evidence = await Evidence.OpenAsync(invocation);
        Verification found = await evidence.ConcludeAsync(ChainVerifier.Read(files), invocation.Interrupted);
        IEnumerable<string> lines =
        [
            .. found.Chains.SelectMany(chain => Describe(chain, evidence)),
            .. found.Notes.Select(static note => $"note: {note}"),
            .. found.EmptyFiles.Select(static file => $"note: {file} has no line"),
            .. found.Gaps.Select(static gap => $"gap: {AuditCommands.DescribeGap(gap)}"),
            .. found.Absent.Select(static kept =>
                $"not given: chain {kept.Chain} of {kept.Text("member")}, signed up to seq {kept.Sequence}, {kept.Text("time")}"),
            .. found.UnusedKeys.Select(static key => $"not given: the log of the key {key}"),
            // Without a problem the list is complete: it is all that tells which lines were accepted.
            .. found.Unverified.Take(found.Problems.Count > 0 ? Shown : int.MaxValue)
                .Select(static each => $"not verified: {each.Lines}: {Explain(each.Why)}"),
            .. found.Problems.Take(Shown).Select(static problem => $"problem: {problem}"),
        ];
        foreach (string line in lines)
            invocation.Terminal.Out.WriteLine(TerminalText.Printable(line));
        bool isComplete = IsComplete(found, evidence);
        invocation.Report(json => Write(json, found, isComplete));
        if (found.Problems.Count > 0)
        {
            throw new AuditException(
                $"the audit log is not intact: {Plural.Of(found.Problems.Count, "problem")}",
                "check that all rotated files were given; then compare with another copy, and with the other members' logs");
        }
        if (found.Chains.Count == 0)
            throw new AuditException("the files are empty", "name the members' --audit-log-path and the rotated files beside it");
        string[] unseen = [.. MembersOf(found.Absent).Except(MembersOf(found.Chains.Select(static chain => chain.First)))];
        invocation.Terminal.Out.WriteLine(TerminalText.Printable(
            (unseen.Length > 0 ? $"the logs of {string.Join(", ", unseen)} were not checked; " : "")
            + (isComplete ? "no problem found" : "no problem found in the lines that could be verified")));
        if (!isComplete)
            invocation.End(CommandOutcome.Incomplete());

        static IEnumerable<string> MembersOf(IEnumerable<AuditLine> signed) => signed.Select(static line => line.Text("member"));
    }

    /// <summary>Lines that a running member is about to sign do not count, or the check of a busy one could never be done.</summary>
    private static bool IsComplete(Verification found, Evidence evidence)
    {
        DateTimeOffset recent = TimeProvider.System.GetUtcNow() - s_signingDelay;
        ChainReport[] open = [.. found.Chains.Where(static chain => chain.LastSequence > chain.LastSigned.Sequence)];
        bool awaitsSignatures = found.Unverified.Count <= open.Length && found.Unverified.All(static each => each.Why == Doubt.Unsigned)
            && open.All(chain => chain.LastSigned.Time > recent);
        return (awaitsSignatures ? found with { Unverified = [] } : found).IsComplete
            && found.Chains.All(chain => chain.Kept is { } kept ? kept.Sequence >= chain.FirstSequence : TrustsStop(chain, evidence));
    }

    /// <summary>Checkpoints that were given and lack a chain leave its end in doubt.</summary>
    private static bool TrustsStop(ChainReport chain, Evidence evidence) => chain.EndsWithStop && !evidence.HasCheckpoints;

    private static void Write(JsonResult json, Verification found, bool isComplete) => json
        .Member("ok", isComplete && found.Problems.Count == 0 && found.Chains.Count > 0).Member("complete", isComplete)
        .Member("problems", found.Problems.Select(static problem => $"{problem}"))
        .Objects("chains", found.Chains, chain => json.Member("member", chain.First.Text("member")).Member("chain", chain.First.Chain)
            .Member("firstSeq", chain.FirstSequence).Member("lastSeq", chain.LastSequence).Member("signedSeq", chain.LastSigned.Sequence)
            .Member("publicKey", chain.First.PublicKey).Member("trusted", chain.IsTrusted).Member("lostLines", chain.Lost))
        .Objects("missingChains", found.Absent, kept => json.Member("member", kept.Text("member")).Member("chain", kept.Chain))
        .Objects("unverified", found.Unverified, each => json.Member("lines", $"{each.Lines}").Member("reason", Explain(each.Why)))
        .Member("gaps", found.Gaps.Select(AuditCommands.DescribeGap));

    private static string Explain(Doubt why) => why switch
    {
        Doubt.Unsigned => "no checkpoint follows",
        Doubt.Abandoned => "left out of the chain after a crash or a disk error",
        Doubt.SignedLate => "signed only after a crash, so a change while the member was down would not show",
        _ => "no unbroken chain leads to a trusted signature",
    };

    private static IEnumerable<string> Describe(ChainReport chain, Evidence evidence)
    {
        yield return $"member {chain.First.Text("member")}, chain {chain.First.Chain}: seq {chain.FirstSequence} to {chain.LastSequence}";
        yield return $"  signed   up to seq {chain.LastSigned.Sequence}, {chain.LastSigned.Text("time")}"
            + (chain.LastSequence > chain.LastSigned.Sequence ? "; the later lines are not signed yet" : "");
        yield return $"  key      {chain.First.PublicKey}"
            + (chain.IsTrusted ? "" : evidence.IsEmpty ? $" (not checked: give {Evidence.FlagNames})" : " (not among the trusted keys)");
        yield return chain.Kept switch
        {
            null when TrustsStop(chain, evidence) =>
                "  end      the member's signed stop; only --archive-url or --checkpoint can show a later start",
            null => $"  end      not checked: {evidence.WhyNoCheckpoint}",
            { } kept when kept.Sequence < chain.FirstSequence => "  end      not checked: the checkpoint is older than these files",
            { } kept => $"  end      compared with the checkpoint of {kept.Text("time")}",
        };
        if (chain.FirstSequence > 1)
            yield return $"  start    seq 1 to {chain.FirstSequence - 1} are not in these files, which begin at {chain.First.Text("time")}";
        if (chain.Lost + chain.LostAtMost > 0)
        {
            yield return $"  lost     {Plural.Of(chain.Lost, "line")}"
                + (chain.LostAtMost > 0 ? $", and up to {chain.LostAtMost} more that the member could not count" : "");
        }
    }
}
