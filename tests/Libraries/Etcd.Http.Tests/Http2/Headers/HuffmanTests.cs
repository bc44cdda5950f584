using System.Text;
using Etcd.Http.Http2.Headers;

namespace Etcd.Http.Tests.Http2.Headers;

public sealed class HuffmanTests
{
    [Theory]
    // RFC 7541, appendix C.
    [InlineData("f1e3c2e5f23a6ba0ab90f4ff", "www.example.com")]
    [InlineData("a8eb10649cbf", "no-cache")]
    [InlineData("6402", "302")]
    [InlineData("aec3771a4b", "private")]
    [InlineData("d07abe941054d444a8200595040b8166e082a62d1bff", "Mon, 21 Oct 2013 20:13:21 GMT")]
    [InlineData("9d29ad171863c78f0b97c8e9ae82ae43d3", "https://www.example.com")]
    [InlineData("", "")]
    // Appendix B: symbols with codes of 13, 19, 26, 28 and 30 bits.
    [InlineData("ffc7", "\0")]
    [InlineData("fffe1f", "\\")]
    [InlineData("fffffbbf", "\u00ff")]
    [InlineData("ffffffef", "\u00f9")]
    [InlineData("fffffff3", "\n")]
    public void Decode_TextsOfTheRfc_AreRead(string encoded, string text)
    {
        byte[] bytes = Convert.FromHexString(encoded);
        byte[] decoded = new byte[Huffman.MaxDecodedBytes(bytes.Length)];
        Assert.Equal(text, Encoding.Latin1.GetString(decoded, 0, Huffman.Decode(bytes, decoded)));
    }

    [Theory]
    [InlineData("ffffffff")] // The end of the text, spelt out.
    [InlineData("1fff")] // More filling than a byte.
    [InlineData("18")] // Filled with something other than ones.
    [InlineData("fffffff0")] // A code that breaks off.
    public void Decode_NotTheCode_IsRefused(string encoded)
    {
        byte[] bytes = Convert.FromHexString(encoded);
        Assert.Equal(-1, Huffman.Decode(bytes, new byte[Huffman.MaxDecodedBytes(bytes.Length)]));
    }
}
