using System.Text;
using Etcd.Http.Http2;
using Etcd.Http.Http2.Headers;
using Etcd.Http.Tests.Http2.Support;

namespace Etcd.Http.Tests.Http2.Headers;

public sealed class HeaderDecoderTests
{
    // RFC 7541, C.3 and C.4: three requests on one connection, without and with Huffman codes.
    [Theory]
    [InlineData("828684410f7777772e6578616d706c652e636f6d", "828684be58086e6f2d6361636865", "828785bf400a637573746f6d2d6b65790c637573746f6d2d76616c7565")]
    [InlineData("828684418cf1e3c2e5f23a6ba0ab90f4ff", "828684be5886a8eb10649cbf", "828785bf408825a849e95ba97d7f8925a849e95bb8e8b4bf")]
    public void ReadRequest_ExamplesOfTheRfc_AreRead(string first, string second, string third)
    {
        var decoder = new HeaderDecoder(maxListBytes: 1000);
        RequestHead head = decoder.ReadRequest(Convert.FromHexString(first))!;
        Assert.Equal(("GET", "http", "/", "www.example.com"), (head.Method, head.Scheme, head.Path, head.Authority));
        head = decoder.ReadRequest(Convert.FromHexString(second))!;
        Assert.Equal([new HeaderField("cache-control", "no-cache")], head.Fields);
        head = decoder.ReadRequest(Convert.FromHexString(third))!;
        Assert.Equal(("GET", "https", "/index.html", "www.example.com"), (head.Method, head.Scheme, head.Path, head.Authority));
        Assert.Equal("custom-value", head.Find("custom-key"));
        Assert.Null(head.Find("cache-control"));
    }

    [Fact]
    public void ReadRequest_SameBytesAgain_AreTheSameHead_UntilTheTableChanges()
    {
        var decoder = new HeaderDecoder(maxListBytes: 1000);
        decoder.ReadRequest([.. TestConnection.Get, 0x40, 1, (byte)'a', 1, (byte)'1']);
        byte[] block = [.. TestConnection.Get, 0x80 | 62, .. TestConnection.Literal("for", "once")];
        decoder.ReadRequest(block);
        RequestHead head = decoder.ReadRequest(block)!;
        Assert.Equal("1", head.Find("a"));
        Assert.Same(head, decoder.ReadRequest(block));
        decoder.ReadRequest([.. TestConnection.Get, 0x40, 1, (byte)'b', 1, (byte)'2']);
        Assert.Equal("2", decoder.ReadRequest(block)!.Find("b"));
    }

    [Fact]
    public void ReadRequest_TableOverflows_OldestAreForgotten()
    {
        var decoder = new HeaderDecoder(maxListBytes: 100_000);
        for (int i = 0; i < 300; i++)
            decoder.ReadRequest([.. TestConnection.Get, 0x40, 1, (byte)'a', 3, .. Encoding.Latin1.GetBytes($"{i:000}")]);
        const int Kept = 4096 / (32 + 1 + 3);
        // The newest is index 62; the oldest that is left needs two bytes more.
        Assert.Equal("299", decoder.ReadRequest([.. TestConnection.Get, 0x80 | 62])!.Find("a"));
        Assert.Equal($"{300 - Kept}", decoder.ReadRequest([.. TestConnection.Get, 0xff, 61 + Kept - 127])!.Find("a"));
        Assert.Throws<ConnectionError>(() => decoder.ReadRequest([.. TestConnection.Get, 0xff, 62 + Kept - 127]));
    }

    [Theory]
    [InlineData("80")] // Index 0.
    [InlineData("be")] // Beyond the table.
    [InlineData("ffffffffffffff01")] // A number without end.
    [InlineData("40")] // No name.
    [InlineData("400161")] // No value.
    [InlineData("40056162")] // A name that breaks off.
    [InlineData("408118")] // No Huffman code.
    [InlineData("3fe21f")] // A table of 4097 bytes.
    [InlineData("8220")] // A table size after a field.
    public void ReadRequest_BrokenBlock_EndsTheConnection(string block) =>
        Assert.Equal(ErrorCode.CompressionError, Assert.Throws<ConnectionError>(() => new HeaderDecoder(1000).ReadRequest(Convert.FromHexString(block))).Code);

    [Theory]
    [InlineData(":path=/x :scheme=http")]
    [InlineData(":method=GET :path=/x")]
    [InlineData(":method=GET :scheme=http :path=")]
    [InlineData(":method=GET :method=GET :scheme=http :path=/x")]
    [InlineData(":method=GET :scheme=http a=b :path=/x")]
    [InlineData(":method=GET :scheme=http :path=/x :status=200")]
    [InlineData(":method=GET :scheme=http :path=/x Upper=case")]
    [InlineData(":method=GET :scheme=http :path=/x connection=close")]
    [InlineData(":method=GET :scheme=http :path=/x te=gzip")]
    [InlineData(":method=GET :scheme=http :path=/x a=b\nc")]
    public void ReadRequest_FieldsThatAreNoRequest_AreRefused(string fields)
    {
        byte[] block = [.. fields.Split(' ').SelectMany(static field => TestConnection.Literal(field[..field.LastIndexOf('=')], field[(field.LastIndexOf('=') + 1)..]))];
        Assert.Null(new HeaderDecoder(1000).ReadRequest(block));
    }

    /// <summary>A few bytes that mean megabytes: one large entry, named again and again.</summary>
    [Fact]
    public void ReadRequest_ListGrowsBeyondTheLimit_IsRefused()
    {
        var decoder = new HeaderDecoder(maxListBytes: 10_000);
        byte[] large = [.. TestConnection.Get, 0x40, 1, (byte)'a', 0x7f, 0xa1, 0x1e, .. new byte[4000].Select(static _ => (byte)'x')];
        Assert.Equal(4000, decoder.ReadRequest(large)!.Find("a")!.Length);
        Assert.NotNull(decoder.ReadRequest([.. TestConnection.Get, 0x80 | 62, 0x80 | 62]));
        Assert.Null(decoder.ReadRequest([.. TestConnection.Get, .. Enumerable.Repeat((byte)(0x80 | 62), 60_000)]));
    }
}
