using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Server.Boot;
using Etcd.Server.Tokens;
using Etcd.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Server.Tests.Tokens;

/// <summary>Values of <c>--auth-token</c>, and what etcd 3.7 says of the wrong ones.</summary>
public sealed class TokenProviderTests : IDisposable
{
    private static readonly Lazy<byte[]> s_other = new(static () => JwtTokensTests.MakeKeys("RS256").PrivatePem);

    private readonly TempDirectory _folder = new();
    private readonly LogLines _log = new();

    public TokenProviderTests()
    {
        foreach (string method in new[] { "RS256", "ES256", "ES384", "EdDSA" })
        {
            (byte[] publicPem, byte[] privatePem) = JwtTokensTests.KeysFor(method);
            Write(method + ".pub", publicPem);
            Write(method + ".key", privatePem);
        }
        Write("other.key", s_other.Value);
        Write("secret", [1, 2, 3]);
        Write("empty", []);
        Write("garbage", "no key"u8.ToArray());
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("simple")]
    [InlineData("simple,whatever=1")]
    [InlineData("")]
    [InlineData("jwt,pub-key=$/RS256.pub,priv-key=$/RS256.key,sign-method=RS256,ttl=10m")]
    [InlineData("jwt,pub-key=$/RS256.pub,sign-method=PS512")]
    [InlineData("jwt,priv-key=$/ES384.key,sign-method=ES384")]
    [InlineData("jwt,priv-key=$/secret,sign-method=HS384,ttl=-1m")]
    [InlineData("jwt,priv-key=$/EdDSA.key,pub-key=$/EdDSA.pub,sign-method=EdDSA")]
    public void Open_GoodOptions_Opens(string specification)
    {
        if (specification.Contains("EdDSA", StringComparison.Ordinal))
            OsKind.Linux.Require("Ed25519");
        Assert.NotNull(Open(specification));
    }

    [Theory]
    [InlineData("bogus", "auth: invalid auth options", "unknown token type")]
    [InlineData("Simple", "auth: invalid auth options", "unknown token type")]
    [InlineData("jwt", "auth: invalid auth options", "auth: invalid auth signature method")]
    [InlineData("jwt,priv-key=$/secret,sign-method=none", "auth: invalid auth options", "auth: invalid auth signature method")]
    [InlineData("jwt,priv-key=$/secret,sign-method=hs256", "auth: invalid auth options", "auth: invalid auth signature method")]
    [InlineData("jwt,sign-method=RS256,ttl=xx", "auth: invalid auth options", "time: invalid duration \\\"xx\\\"")]
    [InlineData("jwt,priv-key=$/nowhere,sign-method=RS256", "auth: invalid auth options", "nowhere: no such file or directory")]
    [InlineData("jwt,priv-key=$/secret,sign-method=HS256,sign-method=HS512", "auth: invalid auth options", "duplicate-parameter")]
    [InlineData("jwt,priv-key=a=b,sign-method=HS256", "auth: invalid auth options", "invalid token option")]
    [InlineData("jwt,,sign-method=HS256", "auth: invalid auth options", "invalid token option")]
    [InlineData("jwt,sign-method=RS256", "auth: missing key data", "")]
    [InlineData("jwt,priv-key=$/empty,sign-method=HS256", "auth: missing key data", "")]
    [InlineData("jwt,pub-key=$/RS256.pub,sign-method=HS256", "auth: missing key data", "")]
    [InlineData("jwt,priv-key=$/garbage,sign-method=RS256", "invalid key: Key must be a PEM encoded PKCS1 or PKCS8 key", "")]
    [InlineData("jwt,priv-key=$/ES256.key,sign-method=RS256", "key is not a valid RSA private key", "")]
    [InlineData("jwt,pub-key=$/ES256.pub,sign-method=PS256", "key is not a valid RSA public key", "")]
    [InlineData("jwt,priv-key=$/RS256.key,sign-method=ES256", "key is not a valid ECDSA private key", "")]
    [InlineData("jwt,priv-key=$/RS256.key,sign-method=EdDSA", "key is not a valid Ed25519 private key", "")]
    [InlineData("jwt,pub-key=$/EdDSA.key,sign-method=EdDSA", "key is not a valid Ed25519 public key", "")]
    public void Open_BadOptions_SaysWhatEtcdSays(string specification, string error, string logged)
    {
        BootException refusal = Assert.Throws<BootException>(() => Open(specification));
        Assert.Equal((error, 1), (refusal.Message, refusal.ExitCode));
        Assert.StartsWith("--auth-token", refusal.Fix, StringComparison.Ordinal);
        Assert.Contains(logged, _log.Text.Replace("\"", "\\\"", StringComparison.Ordinal), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("jwt,priv-key=$/ES384.key,sign-method=ES256", "key is invalid")]
    [InlineData("jwt,pub-key=$/RS256.pub,priv-key=$/other.key,sign-method=RS256", "pub-key is ignored")]
    public void Open_KeysThatGoStartsWith_Warns(string specification, string logged)
    {
        Open(specification);
        Assert.Contains(logged, _log.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Open_UnknownJwtOption_IsNamedAndIgnored()
    {
        Open("jwt,priv-key=$/secret,sign-method=HS256,zeal=1,alarm=2");
        Assert.Contains("unknown JWT options", _log.Text, StringComparison.Ordinal);
    }

    [Fact]
    [OnlyOn(OsKind.Unix, "file modes")]
    public void Open_KeyThatOthersCanRead_IsWarnedOf()
    {
        Open("jwt,priv-key=$/secret,sign-method=HS256");
        Assert.DoesNotContain("can be read by other users", _log.Text, StringComparison.Ordinal);
        File.SetUnixFileMode(_folder.Combine("secret"), UnixFileMode.UserRead | UnixFileMode.OtherRead);
        Open("jwt,priv-key=$/secret,sign-method=HS256");
        Assert.Contains("can be read by other users", _log.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task NoTokens_NobodyLogsInAndEveryTokenIsUnknown()
    {
        TokenProvider none = Open("");
        Assert.Same(EtcdError.AuthFailed, none.WhyNobodyCanLogIn);
        var logins = new AppliedLogins(static () => throw new InvalidOperationException(), static () => 9, static _ => default, default);
        Assert.Null(await none.CreateDirectory(logins).FindAsync("a.1", CancellationToken.None));
    }

    private TokenProvider Open(string specification) => TokenProvider.Open(
        specification.Replace("$", _folder.Path, StringComparison.Ordinal), TimeSpan.FromSeconds(300), new FakeTimeProvider(), new Logger(_log, LogLevel.Debug, TimeProvider.System));

    private void Write(string name, byte[] content)
    {
        string path = _folder.Combine(name);
        File.WriteAllBytes(path, content);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }
}
