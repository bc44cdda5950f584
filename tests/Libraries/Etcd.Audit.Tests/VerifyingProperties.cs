using System.Text;
using System.Text.RegularExpressions;
using Etcd.Audit.Format;
using Etcd.Audit.Reading;
using Etcd.Foundation.Files;
using Etcd.TestKit.Disks;

namespace Etcd.Audit.Tests;

/// <summary>Random changes to the logs of random lives: rotations, restarts, crashes, half lines, failed syncs and new keys.</summary>
/// <remarks><c>AUDIT_CHANGES</c> sets their number for a longer run.</remarks>
[OnlyOn(OsKind.Linux, "the audit log")]
public sealed partial class VerifyingProperties
{
    private const int Lives = 10;

    private static readonly int s_changes = int.TryParse(Environment.GetEnvironmentVariable("AUDIT_CHANGES"), out int many) ? many : 60;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Lives)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void AnyChangeToSignedLines_FailsOrIsNamed(int seed)
    {
        var random = new Random(seed);
        (List<string>[] files, AuditLine[] kept) = Live(random);
        (Verification intact, Dictionary<string, bool> original) = Verify(files, [], kept);
        Assert.Empty(intact.Problems);
        string[] signed = [.. original.Where(static line => line.Value).Select(static line => line.Key)];
        string[] keys = [.. kept.Select(static line => line.PublicKey).Distinct()];
        AuditLine[] all = [.. signed.Select(static line => AuditLine.Parse(Encoding.UTF8.GetBytes(line))!)];
        var placed = signed.Index().ToDictionary(
            static each => each.Item, each => (all[each.Index], all.Skip(each.Index).First(static line => line.IsCheckpoint).Chain));
        for (int round = 0; round < s_changes; round++)
        {
            List<string>[] changed = [.. files.Select(static lines => lines.ToList())];
            string what = $"seed {seed}: " + string.Join(", ", Enumerable.Range(0, random.Next(1, 4)).Select(_ => Change(changed, random)));
            bool hasKept = round % 2 == 0;
            (Verification found, Dictionary<string, bool> lines) = Verify(changed, keys, hasKept ? kept : []);
            Assert.True(lines.All(line => !line.Value || original.ContainsKey(line.Key)), $"a forged line is verified; {what}");
            if (found.Problems.Count > 0)
                continue;
            foreach (string line in signed.Where(line => !lines.GetValueOrDefault(line)))
            {
                (AuditLine parsed, string chain) = placed[line];
                // Of what a kept checkpoint covers, only the oldest files can go without a problem, because retention deletes those too.
                bool isKept = hasKept && kept.Any(each => each.Chain == chain && each.Sequence >= parsed.Sequence);
                bool isInDroppedFile = changed[Array.FindIndex(files, file => file.Contains(line))].Count == 0;
                Assert.True(!isKept || isInDroppedFile, $"no problem, but this is not verified: {line}; {what}");
                Assert.True(
                    IsOutsideWhatItClaims(found, parsed, chain, [.. original.Keys]), $"this is claimed, but not verified: {line}; {what}");
            }
        }
    }

    [Fact]
    public void TornStart_DoesNotExcuseEditsBeforeIt()
    {
        using Bench bench = new Bench().Start();
        bench.Put("a");
        bench.Log.Dispose();
        Append(bench, "{\"seq\":");
        bench.Start().Log.Dispose();
        List<string> lines = LinesOf(bench.Files[0]);
        Assert.Equal([(4, Doubt.Abandoned)], bench.Verify().Unverified.Select(static each => ((int)each.Lines.First.Number, each.Why)));
        lines[0] = lines[0].Replace("{\"seq\":1,", "{\"seq\":4,", StringComparison.Ordinal);
        lines[1] = lines[1].Replace("\"put\"", "\"put\",\"user\":\"eve\"", StringComparison.Ordinal);
        lines.RemoveAt(2);
        SearchResult found = new AuditSearch().Run([Bench.FileOf(lines)], 10);
        Assert.NotEmpty(found.Verification.Problems);
        Assert.False(Assert.Single(found.Matches).IsVerified);
    }

    [Fact]
    public void TornStartOfANewChain_DoesNotExcuseEditsInTheOldOne()
    {
        using Bench bench = new Bench().Start();
        bench.Put("a");
        bench.Log.Dispose();
        Append(bench, "{\"seq\":");
        bench.Disk.DeleteFile("/data/audit/signing.key");
        bench.Start().Log.Dispose();
        Assert.Empty(bench.Verify().Problems);
        IEnumerable<string> edited =
            LinesOf(bench.Files[0]).Select(static line => line.Replace("\"put\"", "\"get\"", StringComparison.Ordinal));
        Assert.NotEmpty(ChainVerifier.Verify([Bench.FileOf(edited)], [], []).Problems);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Log_CutAtALaterStart_IsFoundOnBothSides(bool isNewChain)
    {
        using Bench bench = new Bench().Start();
        bench.Log.Dispose();
        bench.Member = bench.Member with { MemberId = isNewChain ? 7UL : 1UL };
        bench.Step(afterSeconds: 1);
        bench.Start().Log.Dispose();
        List<string> lines = LinesOf(bench.Files[0]);
        AuditLine[] kept = [bench.Log.LastCheckpoint!];
        Assert.Contains("the start of this file was removed", ProblemOf(lines[2..]), StringComparison.Ordinal);
        Assert.Contains("was cut off", ProblemOf(lines[..2]), StringComparison.Ordinal);
        Assert.Equal(isNewChain, ProblemOf(lines[..2]).Contains("a new member with the same name", StringComparison.Ordinal));

        string ProblemOf(List<string> rest) => Assert.Single(ChainVerifier.Verify([Bench.FileOf(rest)], [], kept).Problems);
    }

    [Fact]
    public void BeginningOfALaterChain_CutFromAFile_IsFound()
    {
        using Bench bench = new Bench().Start();
        bench.Log.Dispose();
        (bench.Member, bench.Options.MaxBytes) = (bench.Member with { MemberId = 7 }, 1);
        bench.Start().Put("a");
        bench.Step(afterSeconds: 1);
        AuditFile[] cut = [Bench.FileOf(LinesOf(bench.Files[0]).Take(2)), bench.Files[1]];
        Assert.Contains("seq 1 to 3 of chain", Assert.Single(ChainVerifier.Verify(cut, [], []).Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void LinesThatAStartFindsUnsigned_AreNotVerified()
    {
        using Bench bench = new Bench().Start();
        bench.Put("a");
        bench.Step();
        bench.Disk = bench.Disk.AfterPowerCut(1, UnsyncedFates.Kept);
        Assert.Equal(Doubt.Unsigned, Assert.Single(bench.Verify().Unverified).Why);
        Assert.Equal(Doubt.SignedLate, Assert.Single(bench.Start().Verify().Unverified).Why);
        Assert.False(Assert.Single(new AuditSearch().Run(bench.Files, 10).Matches).IsVerified);
    }

    [Fact]
    public void ForgedCallLine_DoesNotHideTheSignedCopy()
    {
        using Bench bench = new Bench().Start();
        var happened = new AuditEvent { Verb = Records.Verbs.Delete, Index = 9, Stage = Stage.Applied };
        bench.Log.Add(ref happened, new Records.Subject());
        bench.Log.Dispose();
        string forged = LinesOf(bench.Files[0])[1].Replace("\"m1\"", "\"m2\"", StringComparison.Ordinal)
            .Replace("\"stage\":\"applied\"", "\"user\":\"eve\"", StringComparison.Ordinal);
        Assert.Equal(
            [("m1", true), ("m2", false)],
            new AuditSearch().Run([.. bench.Files, Bench.FileOf([forged])], 10).Matches
                .Select(static match => (match.Line.Text("member"), match.IsVerified)).Order());
    }

    private static (List<string>[] Files, AuditLine[] Kept) Live(Random random)
    {
        using var bench = new Bench();
        bench.Disk.SyncDirectory("/");
        bench.Options.MaxBytes = random.Next(2) * 4000;
        List<AuditLine> kept = [];
        for (int run = 0; run < 4; run++)
        {
            bench.Start();
            for (int i = 0; i < 6; i++)
            {
                bool fails = random.Next(8) == 0;
                bench.Disk.Fault = operation => fails && operation is { Kind: DiskOperationKind.Sync, Path: Bench.LogPath }
                    ? DiskFault.Error
                    : DiskFault.None;
                bench.Put($"k{run}{i}");
                bench.Step(afterSeconds: 4);
                kept.Add(bench.Log.LastCheckpoint!);
            }
            bench.Disk.Fault = null;
            if (run < 3 && random.Next(2) == 0)
            {
                bench.Disk = bench.Disk.AfterPowerCut(random.Next(), UnsyncedFates.Dropped | UnsyncedFates.Kept);
            }
            else
            {
                bench.Log.Dispose();
                kept.Add(bench.Log.LastCheckpoint!);
            }
            if (run < 3 && random.Next(2) == 0)
                Append(bench, "{\"seq\":");
            if (random.Next(6) == 0)
                bench.Disk.DeleteFile("/data/audit/signing.key");
            bench.Disk.SyncDirectory("/data/audit");
        }
        return ([.. bench.Files.Select(LinesOf)], [.. kept.Distinct()]);
    }

    private static string Change(List<string>[] files, Random random)
    {
        int which = random.Next(files.Length), kind = random.Next(10);
        List<string> lines = files[which];
        if (lines.Count == 0)
            return "nothing";
        int at = random.Next(lines.Count), other = random.Next(lines.Count);
        string line = lines[at];
        Action change = kind switch
        {
            0 => () => lines[at] = line.Replace("\"verb\"", "\"user\":\"eve\",\"verb\"", StringComparison.Ordinal),
            1 => () => lines[at] = Sequence().Replace(line, Sequence().Match(lines[other]).Value),
            2 => () => lines[at] = line[..random.Next(1, line.Length + 1)],
            3 => () => lines.RemoveAt(at),
            4 => () => lines.Insert(other, line.Replace("\"put\"", "\"delete\"", StringComparison.Ordinal)),
            5 => () => (lines[at], lines[other]) = (lines[other], line),
            6 => () => lines.RemoveRange(0, at),
            7 => () => lines.RemoveRange(at, lines.Count - at),
            8 => () => lines.RemoveRange(Math.Min(at, other), Math.Abs(at - other)),
            _ => lines.Clear,
        };
        change();
        return $"change {kind} in file {which} at {at} and {other}";
    }

    /// <summary>The report gives the first and the last signed line of each chain.</summary>
    private static bool IsOutsideWhatItClaims(Verification found, AuditLine line, string chain, List<string> written) =>
        found.Chains.SingleOrDefault(each => each.First.Chain == chain) is not { } report
        || line.Sequence < report.FirstSequence || written.IndexOf(TextOf(line)) > written.IndexOf(TextOf(report.LastSigned));

    private static string TextOf(AuditLine line) => Encoding.UTF8.GetString(line.Bytes.Span);

    /// <returns>Also whether each text is verified anywhere.</returns>
    private static (Verification, Dictionary<string, bool>) Verify(List<string>[] files, string[] keys, AuditLine[] kept)
    {
        List<(AuditLine? Line, Place Place)> seen = [];
        Verification found = ChainVerifier
            .Read(files.Select(static (lines, i) => Bench.FileOf(lines) with { Name = $"f{i}" }), (line, place) => seen.Add((line, place)))
            .Conclude(keys, kept);
        Assert.All(seen, each => Assert.NotEqual(
            found.IsVerified(each.Place),
            found.Unverified.Any(said => said.Lines.First.Ordinal <= each.Place.Ordinal && each.Place.Ordinal <= said.Lines.Last.Ordinal)));
        return (found, seen.Where(static each => each.Line is not null).GroupBy(static each => TextOf(each.Line!))
            .ToDictionary(static same => same.Key, same => same.Any(each => found.IsVerified(each.Place))));
    }

    private static List<string> LinesOf(AuditFile file)
    {
        using var reader = new StreamReader(file.Open());
        return [.. reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries)];
    }

    private static void Append(Bench bench, string text)
    {
        using IFile file = bench.Disk.OpenFile(Bench.LogPath, FileOpenMode.OpenOrCreate);
        file.Write(file.Length, Encoding.UTF8.GetBytes(text));
    }

    [GeneratedRegex("""^\{"seq":[0-9]+""")]
    private static partial Regex Sequence();
}
