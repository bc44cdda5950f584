using Etcd.Protocol.Kv;
using Etcdctl.Commands.History;
using Google.Protobuf;

namespace Etcdctl.Tests;

public sealed class ChangeTextTests
{
    [Theory]
    [InlineData(null, "a", "+ a")]
    [InlineData("a", null, "- a")]
    [InlineData("", "a", "- |+ a")]
    [InlineData("a", "a", "  (the same value)")]
    [InlineData("a\nb", "a\r\nb", "- a|+ \"a\\r\"|  b")]
    [InlineData(null, "\e[2J\u202e", "+ \"\\x1b[2J\\u202e\"")]
    [InlineData("1\n2\n3\n4\n5\n6\n7\n8\n9", "x\n2\n3\n4\n5\n6\n7\n8\ny", "- 1|+ x|  2|  3|...|  7|  8|- 9|+ y")]
    [InlineData("1\n2\n3\n4\n5\n6\n7", "1\n2\n3\nx\n5\n6\n7", "...|  2|  3|- 4|+ x|  5|  6|...")]
    public void Difference_OfTwoValues_ShowsTheChangedLinesAsText(string? before, string? after, string expected) =>
        Assert.Equal(expected, string.Join('|', ChangeText.Difference(PairOf(before), PairOf(after))));

    private static KeyValue? PairOf(string? value) => value is null ? null : new KeyValue { Value = ByteString.CopyFromUtf8(value) };
}
