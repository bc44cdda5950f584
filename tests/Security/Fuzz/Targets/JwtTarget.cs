using System.Buffers.Text;
using System.Text;
using Etcd.Foundation.Logging;
using Etcd.Server.Tokens;
using Etcd.Store.Auth;

namespace Fuzz.Targets;

/// <summary>Tokens under a key that the attacker does not have: what passes says nothing else than the token that was issued.</summary>
internal sealed class JwtTarget : FuzzTarget
{
    private readonly JwtTokens _tokens =
        new JwtSettings(JwtKey.Open("HS256", [], "0123456789abcdef0123456789abcdef"u8.ToArray()), TimeSpan.FromDays(365))
            .Open(TimeProvider.System, Logger.None, long.MaxValue);
    private readonly Identity _issued = new("root", 7);

    public JwtTarget() => Samples = [Encoding.ASCII.GetBytes(_tokens.Sign(_issued.UserName, _issued.AuthRevision)), "e30.e30."u8.ToArray(), NoText()];

    public override IReadOnlyList<byte[]> Samples { get; }

    // {"alg":"HS…"} with a byte that begins no character: once an unforeseen exception.
    private static byte[] NoText() => Encoding.ASCII.GetBytes(Base64Url.EncodeToString([.. "{\"alg\":\"HS"u8, 0xe2, .. "\"}"u8]) + ".e30.e30");

    public override bool Accepts(byte[] input)
    {
        Identity? found = _tokens.FindAsync(Encoding.Latin1.GetString(input), CancellationToken.None).AsTask().GetAwaiter().GetResult();
        if (found is not null && found != _issued)
            throw new InvalidOperationException($"a forged token passes as {found}");
        return found is not null;
    }
}
