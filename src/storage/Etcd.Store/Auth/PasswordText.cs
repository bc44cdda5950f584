using System.Text.Unicode;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Store.Auth;

/// <summary>Keeps a password's exact bytes in a string. Go's etcd up to 3.6 takes passwords in any encoding, and protobuf's parser would
/// turn all bytes outside UTF-8 into the same character.</summary>
/// <remarks>If a password is not UTF-8, each byte becomes one lone low surrogate. No decoded text starts with such a character.</remarks>
public static class PasswordText
{
    private const char EscapedZero = '\udc00';

    /// <summary>The password of a request that logs in, adds a user or changes a password. All three have it in the same field.</summary>
    /// <param name="parsed">What protobuf's parser has made of the password.</param>
    public static string Restore(string parsed, ReadOnlySpan<byte> request)
    {
        if (!parsed.Contains('\uFFFD', StringComparison.Ordinal))
            return parsed;
        ByteString password = ByteString.Empty;
        using var fields = new CodedInputStream(request.ToArray());
        while (fields.ReadTag() is > 0 and var tag)
        {
            if (tag == WireFormat.MakeTag(AuthenticateRequest.PasswordFieldNumber, WireFormat.WireType.LengthDelimited))
                password = fields.ReadBytes();
            else
                fields.SkipLastField();
        }
        return Utf8.IsValid(password.Span) ? parsed : string.Concat(password.Select(static each => (char)(EscapedZero + each)));
    }

    /// <summary>The bytes of a password that is not UTF-8.</summary>
    internal static byte[] ToBytes(string password) => [.. password.Select(static each => (byte)(each - EscapedZero))];

    internal static bool IsUtf8(string password) => password.Length == 0 || !char.IsLowSurrogate(password[0]);
}
