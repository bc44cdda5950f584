using System.Text;
using Etcd.Foundation.Files;

namespace Etcd.Foundation.Tests.Files;

public sealed class TextFileTests
{
    private const string Text = "name: Zoë\n# 東京\nkey: \"x\"\n";

    [Theory]
    [InlineData("utf-8", true)]
    [InlineData("utf-8", false)]
    [InlineData("utf-16", true)] // As Notepad and PowerShell save it.
    [InlineData("utf-16BE", true)]
    [InlineData("utf-32", true)]
    [InlineData("utf-32BE", true)]
    public void Decode_Utf8OrMarked_SameText(string name, bool isMarked)
    {
        Encoding encoding = Encoding.GetEncoding(name);
        byte[] bytes = [.. isMarked ? encoding.GetPreamble() : [], .. encoding.GetBytes(Text.Replace("\n", "\r\n", StringComparison.Ordinal))];
        Assert.Equal(Text, TextFile.Decode(bytes));
        string saved = Text.Replace("\n", "\r\n", StringComparison.Ordinal);
        Assert.Equal(saved, TextFile.DecodePem(bytes));
        Assert.Equal(Encoding.UTF8.GetBytes(saved), TextFile.ToUtf8(bytes));
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("a\rb\r", "a\nb\n")]
    [InlineData("a\r\n\r\nb", "a\n\nb")]
    [InlineData("a\u2028b\u0085c\fd", "a\u2028b\u0085c\fd")]
    [InlineData("\uFEFFa\n\uFFFD\n", "a\n\uFFFD\n")]
    public void Decode_LineEndsAndMarks_OnlyThoseChange(string saved, string expected) =>
        Assert.Equal(expected, TextFile.Decode(Encoding.UTF8.GetBytes(saved)));

    [Theory]
    [InlineData("latin1", 2)]
    [InlineData("utf-16", 1)]
    [InlineData("utf-16BE", 1)]
    public void Decode_AnotherEncodingWithoutAMark_RefusedWithTheLine(string name, int line)
    {
        byte[] bytes = Encoding.GetEncoding(name).GetBytes("name: a\r\ndata-dir: café\r\n");
        string message = Assert.Throws<TextEncodingException>(() => TextFile.Decode(bytes)).Message;
        Assert.Equal($"line {line} has bytes that are not UTF-8 text: save the file as UTF-8", message);
    }

    [Fact]
    public void Decode_CutUtf16_Refused() =>
        Assert.Throws<TextEncodingException>(() => TextFile.Decode([0xFF, 0xFE, (byte)'a', 0, (byte)'b']));

    [Fact]
    public void DecodePem_NotesInAnotherEncoding_Kept() =>
        Assert.Equal("caf\uFFFD\n-----BEGIN X-----\n", TextFile.DecodePem(Encoding.Latin1.GetBytes("café\n-----BEGIN X-----\n")));

    [Fact]
    public void DecodePem_BundleOfMarkedFiles_HasEachBlock() =>
        Assert.Equal("-----BEGIN X\n-----BEGIN Y\n", TextFile.DecodePem("\uFEFF-----BEGIN X\n\uFEFF-----BEGIN Y\n"u8));

    [Fact]
    public void Read_SavedFile_Decoded()
    {
        string path = Path.GetTempFileName();
        try
        {
            File.WriteAllText(path, Text, Encoding.Unicode);
            Assert.Equal(Text, TextFile.Read(path));
        }
        finally
        {
            File.Delete(path);
        }
    }
}
