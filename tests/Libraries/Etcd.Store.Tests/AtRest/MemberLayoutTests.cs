using Etcd.Store.AtRest;
using Etcd.TestKit;

namespace Etcd.Store.Tests.AtRest;

public sealed class MemberLayoutTests
{
    [Fact]
    public void Manual_HasEachRow_InTheSameOrder()
    {
        IEnumerable<string> manual = File.ReadLines(Path.Combine(Golden.Root, "../../docs/reference/data-directory.md"))
            .Where(static line => line.StartsWith("| `", StringComparison.Ordinal))
            .Select(static line => string.Join('|', line.Split('|')[1..4]));

        Assert.Equal(
            MemberLayout.Rows.Select(static row => $" `{row.Pattern}` | {(row.Content == Content.None ? "no" : "yes")} | {Who(row)} "), manual);
    }

    [Theory]
    [InlineData("db.tmp.reserve", Content.None)]
    [InlineData("db.tmp.123456", Content.Database)]
    [InlineData("0000000000000007.snap.db", Content.Database)]
    [InlineData("0000000000000002-0000000000000007.snap.broken", Content.Snapshot)]
    [InlineData("0000000000000000-0000000000000000.wal", Content.Log)]
    [InlineData("0.tmp", Content.None)]
    [InlineData("damaged.db.encrypted", Content.None)]
    [InlineData("notes.txt", Content.None)]
    public void ContentOf_AName_IsThatOfTheFirstRowThatMatches(string name, Content content) =>
        Assert.Equal(content, MemberLayout.ContentOf(name));

    private static string Who(LayoutRow row) => row.DeletedBy switch
    {
        Deleter.Nobody => "nobody",
        Deleter.Member => "the member",
        Deleter.NextStart => "the next start",
        Deleter.KeyChange => "you, or a key change",
        _ => "you",
    };
}
