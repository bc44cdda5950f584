using System.Security.Cryptography;
using System.Text;
using Etcd.Audit.Format;
using Etcd.Audit.Reading;
using Etcd.Audit.Records;
using Etcd.TestKit;

namespace Etcd.Audit.Tests;

/// <summary>On a log that a server wrote in version 1 of the format, with a crash in it. It is never written again.</summary>
public sealed class VerifyingTests
{
    private static readonly string[] s_lines = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Golden/v1/audit.log"));
    private static readonly AuditLine s_last = AuditLine.Parse(Encoding.UTF8.GetBytes(s_lines[^1]))!;

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public void GoldenLog_IsIntact_AndAnswersWhoDeleted()
    {
        Verification verified = Verify(s_lines);
        Assert.Empty(verified.Problems);
        Assert.True(Assert.Single(verified.Chains).IsTrusted);
        Assert.Equal(["put", "delete"], Search(new() { Key = [.. "a/"u8, 0xff, .. "\n\"2"u8] }));
        Assert.Equal(["put", "lease.expire"], Search(new() { Key = [.. "l1"u8] }));
        Assert.Equal(["v2.set", "v2.expire"], Search(new() { Prefix = [.. "/d/"u8] }));
        Assert.Empty(Search(new() { Key = [.. "a/never-existed"u8] }));
        Assert.Contains("login", Search(new() { User = [.. "root"u8] }));
        Assert.Empty(Search(new() { Since = s_last.Time }));
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public void AnyLine_EditedRemovedRepeatedOrSwapped_IsFound()
    {
        for (int i = 0; i < s_lines.Length; i++)
        {
            Assert.NotEmpty(Verify([.. s_lines[..i], s_lines[i].Replace("\"time\":\"2", "\"time\":\"1", StringComparison.Ordinal),
                .. s_lines[(i + 1)..]]).Problems);
            Assert.NotEmpty(Verify([.. s_lines[..i], .. s_lines[(i + 1)..]]).Problems);
            Assert.NotEmpty(Verify([.. s_lines[..(i + 1)], .. s_lines[i..]]).Problems);
            if (i > 0)
                Assert.NotEmpty(Verify([.. s_lines[..(i - 1)], s_lines[i], s_lines[i - 1], .. s_lines[(i + 1)..]]).Problems);
        }
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public void EditedLine_IsNamed_AndRecomputedHashesDoNotHideIt()
    {
        string[] lines = [.. s_lines];
        lines[4] = lines[4].Replace("127.0.0.1", "127.0.0.2", StringComparison.Ordinal);
        Assert.StartsWith("f:5: this line (seq 5)", Assert.Single(Verify(lines).Problems), StringComparison.Ordinal);
        for (int i = 5; i < lines.Length; i++)
            lines[i] = lines[i].Replace(HashOf(s_lines[i - 1]), HashOf(lines[i - 1]), StringComparison.Ordinal);
        Assert.Contains("signature", ChainVerifier.Verify([Bench.FileOf(lines)], [], []).Problems[0], StringComparison.Ordinal);
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public void CutEnd_IsFoundOnlyWithACheckpointFromElsewhere()
    {
        Assert.Empty(ChainVerifier.Verify([Bench.FileOf(s_lines[..^3])], [s_last.PublicKey], []).Problems);
        Assert.Contains("its end was cut off", Assert.Single(Verify(s_lines[..^3]).Problems), StringComparison.Ordinal);
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public void LineAfterTheStop_IsFound()
    {
        string forged = $$"""{"seq":{{s_last.Sequence + 1}},"verb":"delete","prev":"{{HashOf(s_lines[^1])}}"}""";
        Assert.Contains("after the member had stopped", Assert.Single(Verify([.. s_lines, forged]).Problems), StringComparison.Ordinal);
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public void LogOfAnotherKey_IsNotTrusted()
    {
        using Bench other = new Bench().Start();
        Assert.Contains("none of the trusted keys", ChainVerifier.Verify(other.Files, [], [s_last]).Problems[0], StringComparison.Ordinal);
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public void CopyThroughWindows_StillVerifies() =>
        Assert.Empty(Verify([.. s_lines.Select(static (line, i) => (i == 0 ? "\ufeff" : "") + line + "\r")]).Problems);

    [Fact]
    public void AnyBytes_GiveProblems_AndNoException()
    {
        byte[] intact = Encoding.UTF8.GetBytes(string.Join('\n', s_lines));
        var random = new Random(1);
        for (int round = 0; round < 200; round++)
        {
            byte[] bytes = [.. intact];
            bytes[random.Next(bytes.Length)] ^= (byte)random.Next(1, 256);
            AuditFile file = new("f", () => new MemoryStream(bytes));
            Assert.NotEmpty(ChainVerifier.Verify([file], [], [s_last]).Problems);
            Assert.NotEmpty(new AuditSearch { Prefix = [(byte)'L'] }.Run([file], 100).Matches);
        }
    }

    [Fact]
    public void Search_OverMembersThatAllRecordedAnEntry_ShowsItOnce()
    {
        string copy = s_lines[4].Replace("\"member\":\"default\"", "\"member\":\"other\",\"stage\":\"applied\"", StringComparison.Ordinal);
        var search = new AuditSearch { Key = [.. "a/1"u8] };
        Assert.Equal("default",
            Assert.Single(search.Run([Bench.FileOf([copy]), Bench.FileOf([s_lines[4]])], 10).Matches).Line.Text("member"));
        Assert.Single(search.Run([Bench.FileOf([copy])], 10).Matches);
    }

    [Fact]
    public void Search_WithAnEndTime_IncludesWhatIsRecordedLateAboutThatTime()
    {
        string[] lines =
        [
            Line(1, "put", ""),
            Line(11, "audit.start", ",'lost':1,'members':'a,b'"),
            Line(12, "delete", ",'stage':'replayed'"),
            Line(12, "get", ",'object':{'count':'5'}"),
            Line(20, "audit.lost", ",'lost':10,'members':'a,b,c'"),
            Line(21, "txn", ",'stage':'replayed'"),
            Line(22, "get", ",'object':{'count':'50'}"),
        ];

        SearchResult found = new AuditSearch { Until = new(2027, 1, 1, 0, 10, 30, TimeSpan.Zero) }.Run([Bench.FileOf(lines)], 10);

        Assert.Equal(["put", "delete"], found.Matches.Select(static match => match.Line.Verb));
        Assert.Equal((1, 5), (found.Lost, found.CountedRejections));
        Assert.Equal(["a", "b"], found.UnsearchedMembers);

        static string Line(int minute, string verb, string more) =>
            $"{{'seq':{minute},'time':'2027-01-01T00:{minute:00}:00Z','member':'m','verb':'{verb}'{more},'prev':'{HashOf("")}'}}"
                .Replace('\'', '"');
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public void GoldenLog_WithAnOrderlyStopAfterACrash_HasOneCrash()
    {
        string[] lines = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Golden/v1/stopping.log"));
        Verification verified = ChainVerifier.Verify([Bench.FileOf(lines)], [], []);
        Assert.Empty(verified.Problems);
        Assert.Contains("had crashed", Assert.Single(verified.Notes), StringComparison.Ordinal);
    }

    [Fact]
    public void FormatPage_ListsEveryVerb()
    {
        string page = File.ReadAllText(Path.Combine(Golden.Root, "../../docs/formats/audit.md"));
        Assert.All(Verbs.All, verb => Assert.Contains($"`{verb.Name}`", page, StringComparison.Ordinal));
    }

    private static string HashOf(string line) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(line)));

    private static Verification Verify(string[] lines) => ChainVerifier.Verify([Bench.FileOf(lines)], [], [s_last]);

    private static IEnumerable<string> Search(AuditSearch search) =>
        search.Run([Bench.FileOf(s_lines)], 100).Matches.Select(static match => match.Line.Verb);
}
