using Etcd.Http.Http2.Headers;

namespace Etcd.Http.Tests.Http2.Headers;

public sealed class HeaderEncoderTests
{
    private static readonly HeaderList s_head = new(200, new HeaderField("content-type", "a/b")) { Repeats = true };
    private static readonly HeaderList s_trailers = new(0, new HeaderField("x", "0")) { Repeats = true };

    [Fact]
    public void Encode_ListsThatRepeat_BecomeIndexes()
    {
        var encoder = new HeaderEncoder();
        Assert.Equal([0x88, 0x40 | 31, 3, .. "a/b"u8], encoder.Encode(s_head).ToArray());
        Assert.Equal([0x88, 0x80 | 62], encoder.Encode(s_head).ToArray());
        Assert.Equal([0x88, 0x80 | 62], encoder.Encode(s_head).ToArray());
        Assert.Equal([0x40, 1, .. "x"u8, 1, .. "0"u8], encoder.Encode(s_trailers).ToArray());
        // The newest entry comes first, so the older one has moved.
        Assert.Equal([0x88, 0x80 | 63], encoder.Encode(s_head).ToArray());
        Assert.Equal([0x80 | 62], encoder.Encode(s_trailers).ToArray());
    }

    [Fact]
    public void Encode_ListForOnce_LeavesTheTableAlone()
    {
        var encoder = new HeaderEncoder();
        Assert.Equal([8, 3, .. "415"u8, 0x0f, 31 - 15, 3, .. "a/b"u8, 0, 1, .. "x"u8, 0x7f, 200 - 127, .. Enumerable.Repeat((byte)'y', 200)],
            encoder.Encode(new HeaderList(415, new HeaderField("content-type", "a/b"), new HeaderField("x", new string('y', 200)))).ToArray());
        Assert.Equal([0x88, 0x40 | 31, 3, .. "a/b"u8], encoder.Encode(s_head).ToArray());
    }

    [Fact]
    public void Encode_ClientWithoutRoom_IsToldOnceThatItsTableIsEmpty()
    {
        var encoder = new HeaderEncoder();
        encoder.Encode(s_head);
        encoder.LimitTable(100);
        Assert.Equal([0x20, 0x88, 0x0f, 31 - 15, 3, .. "a/b"u8], encoder.Encode(s_head).ToArray());
        Assert.Equal([0x88, 0x0f, 31 - 15, 3, .. "a/b"u8], encoder.Encode(s_head).ToArray());
    }

    [Fact]
    public void Encode_ListsWithACommonPart_RepeatItAndTheNamesBehindIt()
    {
        var encoder = new HeaderEncoder();
        HeaderList Answer(string number) => new(0, new HeaderField("n", number), new HeaderField("age", number)) { Common = s_head };
        Assert.Equal([0x88, 0x40 | 31, 3, .. "a/b"u8, 0x40, 1, .. "n"u8, 1, .. "1"u8, 0x0f, 21 - 15, 1, .. "1"u8], encoder.Encode(Answer("1")).ToArray());
        for (int i = 0; i < 2; i++)
            Assert.Equal([0x88, 0x80 | 63, 0x0f, 62 - 15, 1, .. "2"u8, 0x0f, 21 - 15, 1, .. "2"u8], encoder.Encode(Answer("2")).ToArray());
    }
}
