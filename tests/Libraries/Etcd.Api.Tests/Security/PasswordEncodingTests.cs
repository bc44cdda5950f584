using Etcd.Api.Tests.Support;

namespace Etcd.Api.Tests.Security;

/// <summary>Go's clients send a password's bytes in whatever encoding the terminal has.</summary>
public sealed class PasswordEncodingTests
{
    [Theory]
    [InlineData("UserAdd")]
    [InlineData("UserChangePassword")]
    public async Task Password_InLatin1_IsRejected(string method)
    {
        const byte NameTag = 0x0a, PasswordTag = 0x12;
        await using ApiServer server = await ApiServer.StartAsync();

        (_, string message) = await server.PostRawAsync($"/etcdserverpb.Auth/{method}", [NameTag, 1, (byte)'u', PasswordTag, 1, 0xe9]);

        Assert.Contains("must be valid UTF-8", message, StringComparison.Ordinal);
    }
}
