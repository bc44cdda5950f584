using System.Text;

namespace Etcd.Http.Tests.Quick;

/// <summary>Which requests are cut out of a connection before Kestrel sees them. Whatever two servers could read in two ways must not be.</summary>
public sealed class Http1CutterTests
{
    [Theory]
    [InlineData("GET /a?b=c HTTP/1.1\r\nHost: h\r\n\r\n", "GET /a?b=c False ")]
    [InlineData("GET / HTTP/1.1\r\nhost:\r\nConnection: Keep-Alive\r\nX: \"1\", (2)\r\n\r\n", "GET / False ")]
    [InlineData("DELETE /a HTTP/1.1\r\nHost: h\r\nContent-Length: 0\r\n\r\n", "DELETE /a False ")]
    [InlineData("PUT /a HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\n\r\nx=1", "PUT /a False x=1")]
    [InlineData("POST /a HTTP/1.1\r\nHost: h\r\nContent-Type: application/X-www-form-urlencoded ; charset=x\r\nContent-Length: 003\r\n\r\nx=1", "POST /a True x=1")]
    public void Cut_PlainRequest_IsTaken(string request, string seen)
    {
        byte[] bytes = Encoding.Latin1.GetBytes(request);
        Assert.Equal((Http1Start.Quick, seen), Cut([.. bytes, .. "GET"u8], bytes.Length));
        for (int i = 0; i < bytes.Length; i++)
            Assert.Equal(Http1Start.Unfinished, Cut(bytes[..i], 0).Start);
    }

    [Theory]
    [InlineData("HEAD /a HTTP/1.1\r\nHost: h\r\n\r\n")]
    [InlineData("get /a HTTP/1.1\r\nHost: h\r\n\r\n")]
    [InlineData("GET HTTP/1.1\r\nHost: h\r\n\r\n")]
    [InlineData("GET  /a HTTP/1.1\r\nHost: h\r\n\r\n")]
    [InlineData("GET http://h/a HTTP/1.1\r\nHost: h\r\n\r\n")]
    [InlineData("GET /a HTTP/1.0\r\nHost: h\r\n\r\n")]
    [InlineData("GET /a HTTP/1.1\r\n\r\n")]
    [InlineData("GET /a HTTP/1.1\r\nHost: h\r\nHost: h\r\n\r\n")]
    [InlineData("GET /a HTTP/1.1\r\nHost: <\r\n\r\n")]
    [InlineData("GET /a HTTP/1.1\r\nHost: h:\r\n\r\n")]
    [InlineData("GET /a HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n")]
    [InlineData("GET /a HTTP/1.1\r\nHost: h\r\nAuthorization: Basic eA==\r\n\r\n")]
    [InlineData("GET /a HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\n\r\nx")]
    [InlineData("GET /a HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n")]
    [InlineData("GET /a HTTP/1.1\r\nHost: h\r\nUpgrade: h2c\r\n\r\n")]
    [InlineData("GET /a HTTP/1.1\r\nHost: h\r\nX: a\r\n b\r\n\r\n")]
    [InlineData("GET /a HTTP/1.1\r\nHost: h\r\nX: a\nY: b\r\n\r\n")]
    [InlineData("GET /a HTTP/1.1\r\nHost: h\r\nX: a\rY: b\r\n\r\n")]
    [InlineData("GET /a HTTP/1.1\r\nHost: h\r\nX: \u00e4\r\n\r\n")]
    [InlineData("GET /a HTTP/1.1\r\nHost: h\r\nX\r\n\r\n")]
    [InlineData("PUT /a HTTP/1.1\r\nHost: h\r\n\r\n")]
    [InlineData("PUT /a HTTP/1.1\r\nHost: h\r\nContent-Length : 1\r\n\r\nx")]
    [InlineData("PUT /a HTTP/1.1\r\nHost: h\r\nContent-Length: +1\r\n\r\nx")]
    [InlineData("PUT /a HTTP/1.1\r\nHost: h\r\nContent-Length: 1, 1\r\n\r\nx")]
    [InlineData("PUT /a HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\nContent-Length: 1\r\n\r\nx")]
    [InlineData("PUT /a HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\nx")]
    [InlineData("PUT /a HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\nExpect: 100-continue\r\n\r\nx")]
    [InlineData("PUT /a HTTP/1.1\r\nHost: h\r\nContent-Type: a/b\r\nContent-Type: a/b\r\nContent-Length: 1\r\n\r\nx")]
    [InlineData("PUT /a HTTP/1.1\r\nHost: h\r\nContent-Length: 20000\r\n\r\nx")]
    [InlineData("\r\nGET /a HTTP/1.1\r\nHost: h\r\n\r\n")]
    public void Cut_AnythingUnusual_IsLeftAsItIs(string request) => Assert.Equal((Http1Start.Other, ""), Cut(Encoding.Latin1.GetBytes(request), 0));

    [Fact]
    public void Cut_HeadWithoutEnd_IsGivenUpInTime()
    {
        Assert.Equal(Http1Start.Unfinished, Cut(new byte[Http1Cutter.MaxBytes - 1], 0).Start);
        Assert.Equal(Http1Start.Other, Cut(new byte[Http1Cutter.MaxBytes], 0).Start);
    }

    private static (Http1Start Start, string Seen) Cut(byte[] bytes, int expectedLength)
    {
        Http1Start start = Http1Cutter.Cut(bytes, out QuickRequest request, out int length);
        if (start != Http1Start.Quick)
            return (start, "");
        Assert.Equal(expectedLength, length);
        return (start, $"{request.Method} {request.Target} {request.HasForm} {Encoding.Latin1.GetString(request.Body)}");
    }
}
