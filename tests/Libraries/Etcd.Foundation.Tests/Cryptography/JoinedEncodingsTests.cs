using System.Text;
using Etcd.Cryptography;
using Etcd.Foundation.Files;

namespace Etcd.Foundation.Tests.Cryptography;

/// <summary>A list or a CA that is lost in a file of two encodings is reported as a broken block.</summary>
public sealed class JoinedEncodingsTests
{
    [Theory]
    [InlineData("utf-8", "utf-16")]
    [InlineData("utf-8", "utf-16BE")]
    [InlineData("utf-8", "utf-32")]
    [InlineData("utf-16", "utf-8")]
    [InlineData("utf-16", "utf-16BE")]
    [InlineData("utf-16BE", "utf-8")]
    public void SecondBlock_IsNotSkippedSilently(string first, string second)
    {
        string text = TextFile.DecodePem([.. Saved(first), .. Saved(second)]);

        Assert.Single(PemItem.ReadAll(text));
        Assert.Equal("has a broken PEM block at line 4", PemItem.DescribeBroken(text));
    }

    private static byte[] Saved(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        return [.. encoding.Preamble, .. encoding.GetBytes(PemItem.Write("X509 CRL", [1, 2, 3]))];
    }
}
