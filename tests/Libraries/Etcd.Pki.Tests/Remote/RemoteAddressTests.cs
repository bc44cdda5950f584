using Etcd.Certificates.Errors;
using Etcd.Pki.Remote;

namespace Etcd.Pki.Tests.Remote;

public sealed class RemoteAddressTests
{
    [Theory]
    [InlineData("ca.example", "http://ca.example:8888/")]
    [InlineData(" ca.example:80 ", "http://ca.example/")]
    [InlineData("https://ca.example", "https://ca.example:8888/")]
    [InlineData("https://ca.example:443/path?q", "https://ca.example/?q")]
    [InlineData("http://[::1]", "http://[::1]:8888/")]
    [InlineData("[::1]:9", "http://[::1]:9/")]
    public void ReadAddress_AnyForm_HasThePort(string text, string url) => Assert.Equal(url, CfsslClient.ReadAddress(text).ToString());

    [Theory]
    [InlineData("")]
    [InlineData("ftp://ca.example")]
    [InlineData("http://user:password@ca.example")] // Nobody would send it.
    [InlineData("https://:808'\u0018cD\ufffd^@\ufffdVo")] // Found by fuzzing: a name without a user cannot be put together again.
    public void ReadAddress_NoServer_IsRefused(string text) => Assert.Equal(5300, Assert.Throws<PkiException>(() => CfsslClient.ReadAddress(text)).Code);
}
