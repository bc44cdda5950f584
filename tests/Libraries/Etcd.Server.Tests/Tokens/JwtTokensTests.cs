using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Etcd.Foundation.Logging;
using Etcd.Server.Tokens;
using Etcd.Store.Auth;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Server.Tests.Tokens;

public sealed class JwtTokensTests
{
    private static readonly byte[] s_secret = Encoding.ASCII.GetBytes("not a secret at all, just a test");

    private static readonly ConcurrentDictionary<string, Lazy<(byte[] PublicPem, byte[] PrivatePem)>> s_keys = new();

    private readonly FakeTimeProvider _clock = new();

    public static TheoryData<string> Methods => [.. JwtKey.MethodNames.Split(", ")];

    [Theory]
    [MemberData(nameof(Methods))]
    public async Task Sign_ThenFind_IsTheSameUserAndRevision(string method)
    {
        if (method == "EdDSA")
            OsKind.Linux.Require("Ed25519");
        (byte[] publicPem, byte[] privatePem) = KeysFor(method[..2] is "RS" or "PS" ? "RS256" : method);
        JwtTokens tokens = Tokens(JwtKey.Open(method, publicPem, privatePem));
        string token = tokens.Sign("jürgen \"x\"", 7);
        Assert.Equal(new Identity("jürgen \"x\"", 7), await FindAsync(tokens, token));
        Assert.Null(await FindAsync(tokens, Damaged(token)));
        if (publicPem.Length == 0)
            return;
        // Another member has the public key only: it knows the token and can make none.
        JwtTokens other = Tokens(JwtKey.Open(method, publicPem, []));
        Assert.Equal(new Identity("jürgen \"x\"", 7), await FindAsync(other, token));
        Assert.NotNull(other.WhyNobodyCanLogIn);
        Assert.Null(tokens.WhyNobodyCanLogIn);
    }

    [Fact]
    public async Task Find_TokenWhoseTimeIsOver_IsUnknown()
    {
        JwtTokens tokens = Tokens(JwtKey.Open("HS256", [], s_secret));
        string token = tokens.Sign("ann", 1);
        _clock.Advance(TimeSpan.FromSeconds(299));
        Assert.NotNull(await FindAsync(tokens, token));
        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(await FindAsync(tokens, token));
        tokens.Sweep();
        Assert.Null(await FindAsync(tokens, token));
    }

    [Theory]
    [InlineData("""{"alg":"HS256"}""", """{"username":"root","revision":1}""", true)]
    [InlineData("""{"alg":"HS256","typ":"JWT","kid":"x"}""", """{"username":"root","revision":1.9e0,"aud":["y"]}""", true)]
    [InlineData("""{"alg":"HS384"}""", """{"username":"root","revision":1}""", false)]
    [InlineData("""{"alg":"none"}""", """{"username":"root","revision":1}""", false)]
    [InlineData("""{"alg":256}""", """{"username":"root","revision":1}""", false)]
    [InlineData("[]", """{"username":"root","revision":1}""", false)]
    [InlineData("""{"alg":"HS256"}""", """{"username":"root"}""", false)]
    [InlineData("""{"alg":"HS256"}""", """{"revision":1}""", false)]
    [InlineData("""{"alg":"HS256"}""", """{"username":1,"revision":1}""", false)]
    [InlineData("""{"alg":"HS256"}""", """{"username":"root","revision":"1"}""", false)]
    [InlineData("""{"alg":"HS256"}""", """{"username":"root","revision":-1}""", false)]
    [InlineData("""{"alg":"HS256"}""", """{"username":"root","revision":1,"exp":"tomorrow"}""", false)]
    [InlineData("""{"alg":"HS256"}""", """{"username":"root","revision":1,"exp":1}""", false)]
    [InlineData("""{"alg":"HS256"}""", """{"username":"root","revision":1,"nbf":99999999999}""", false)]
    [InlineData("""{"alg":"HS256"}""", """{"username":"root","revision":1e300}""", false)]
    [InlineData("""{"alg":"HS256"}""", "null", false)]
    [InlineData("""{"alg":"HS256"}""", "{", false)]
    public async Task Find_RightlySignedClaims_CountOnlyIfTheyAreWhole(string header, string payload, bool isGood)
    {
        string text = $"{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(header))}.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(payload))}";
        string token = $"{text}.{Base64Url.EncodeToString(HMACSHA256.HashData(s_secret, Encoding.ASCII.GetBytes(text)))}";
        Identity? found = await FindAsync(Tokens(JwtKey.Open("HS256", [], s_secret)), token);
        Assert.Equal(isGood ? new Identity("root", 1) : null, found);
    }

    /// <summary>The public key of RS256 used as if it were the secret of HS256, the classic confusion.</summary>
    [Fact]
    public async Task Find_SecretMethodWithThePublicKey_IsRefused()
    {
        (byte[] publicPem, byte[] privatePem) = KeysFor("RS256");
        JwtTokens forger = Tokens(JwtKey.Open("HS256", [], publicPem));
        Assert.Null(await FindAsync(Tokens(JwtKey.Open("RS256", publicPem, privatePem)), forger.Sign("root", 1)));
    }

    [Fact]
    public async Task Find_RandomGarbage_IsRefused()
    {
        const int Seed = 4711;
        var random = new Random(Seed);
        JwtTokens tokens = Tokens(JwtKey.Open("HS256", [], s_secret));
        string good = tokens.Sign("root", 1);
        for (int i = 0; i < 5000; i++)
        {
            char[] text = good.ToCharArray();
            for (int change = random.Next(1, 4); change > 0; change--)
                text[random.Next(text.Length)] = (char)random.Next(1, 0x250);
            string token = random.Next(4) == 0 ? new string(text, 0, random.Next(text.Length)) : new string(text);
            if (token != good && await FindAsync(tokens, token) is { } found)
                Assert.Fail($"seed {Seed}, token {i}: {token} passed as {found}");
        }
        Assert.Null(await FindAsync(tokens, new string('a', 100_000)));
        Assert.Null(await FindAsync(tokens, ".."));
        Assert.NotNull(await FindAsync(tokens, good));
    }

    private static ValueTask<Identity?> FindAsync(JwtTokens tokens, string token) => tokens.FindAsync(token, CancellationToken.None);

    // In the middle of the signature, where every bit counts.
    private static string Damaged(string token)
    {
        int at = token.LastIndexOf('.') + 5;
        return token[..at] + (token[at] == 'A' ? 'B' : 'A') + token[(at + 1)..];
    }

    private JwtTokens Tokens(JwtKey key) => new JwtSettings(key, TimeSpan.FromMinutes(5)).Open(_clock, Logger.None, long.MaxValue);

    /// <summary>Keys for a method, the same each time: an RSA key takes long to make.</summary>
    internal static (byte[] PublicPem, byte[] PrivatePem) KeysFor(string method) => s_keys.GetOrAdd(method, static method => new(() => MakeKeys(method))).Value;

    internal static (byte[] PublicPem, byte[] PrivatePem) MakeKeys(string method)
    {
        switch (method[..2])
        {
            case "HS":
                return ([], s_secret);
            case "RS" or "PS":
                using (RSA rsa = RSA.Create(2048))
                    return (Encoding.ASCII.GetBytes(rsa.ExportSubjectPublicKeyInfoPem()), Encoding.ASCII.GetBytes(rsa.ExportPkcs8PrivateKeyPem()));
            case "ES":
                using (ECDsa ecdsa = ECDsa.Create(method switch { "ES256" => ECCurve.NamedCurves.nistP256, "ES384" => ECCurve.NamedCurves.nistP384, _ => ECCurve.NamedCurves.nistP521 }))
                    return (Encoding.ASCII.GetBytes(ecdsa.ExportSubjectPublicKeyInfoPem()), Encoding.ASCII.GetBytes(ecdsa.ExportECPrivateKeyPem()));
            default:
                // openssl genpkey -algorithm ed25519, and its openssl pkey -pubout.
                return (Pem("PUBLIC KEY", "MCowBQYDK2VwAyEA11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo="),
                    Pem("PRIVATE KEY", "MC4CAQAwBQYDK2VwBCIEIJ1hsZ3v/VpguoRK9JLsLMREScVpezJpGXA7rAMcrn9g"));
        }
    }

    private static byte[] Pem(string label, string content) => Encoding.ASCII.GetBytes($"-----BEGIN {label}-----\n{content}\n-----END {label}-----\n");
}
