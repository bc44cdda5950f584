using System.Text;
using Etcd.Certificates.Errors;
using Etcd.Cryptography.Tokens;

namespace Cfssl.Hsm;

/// <summary>A session with a token and one private key in it.</summary>
/// <remarks>PKCS#11 allows one operation at a time per session, hence the lock.</remarks>
internal sealed class TokenSession(Cryptoki library, nuint session, nuint key) : IDisposable
{
    private readonly Lock _lock = new();

    /// <exception cref="PkiException">2500: no such library, token or key, or the PIN is wrong.</exception>
    public static TokenSession Open(TokenAddress address) => Explained(() =>
    {
        Cryptoki library = Cryptoki.Load(address.Module);
        library.Initialize();
        try
        {
            nuint session = library.OpenSession(FindSlot(library, address));
            if (address.Pin.Length > 0)
                library.Login(session, Encoding.UTF8.GetBytes(address.Pin));
            return new TokenSession(library, session, FindKey(library, session, address));
        }
        catch
        {
            library.Reset();
            throw;
        }
    });

    /// <summary>An attribute of the private key, or of the public key beside it; null if neither tells.</summary>
    /// <exception cref="PkiException">2500: the token fails.</exception>
    public byte[]? Attribute(KeyField field) => Explained(() =>
    {
        lock (_lock)
        {
            // The public half has the same identifier, or at least the same label.
            return library.Read(session, key, field)
                ?? ReadPublic(label: null, library.Read(session, key, KeyField.Id), field)
                ?? ReadPublic(library.Read(session, key, KeyField.Label), id: null, field);
        }
    });

    /// <exception cref="PkiException">2500: the token refuses.</exception>
    public byte[] Sign(Mechanism mechanism, byte[] data) => Explained(() =>
    {
        lock (_lock)
            return library.Sign(session, key, mechanism, data);
    });

    public void Dispose()
    {
        library.CloseSession(session);
        library.Reset();
    }

    private static nuint FindSlot(Cryptoki library, TokenAddress address)
    {
        List<Token> all = library.ListTokens();
        string labels = string.Join(", ", all.Select(static token => $"\"{token.Label}\"").Order(StringComparer.Ordinal));
        return all.FindAll(token => token.Matches(address.Token, address.Serial)) switch
        {
            [var only] => only.Slot,
            [] => throw Unavailable(
                address.Serial is null ? $"no token with the label \"{address.Token}\"" : "no token with that label and serial number",
                all.Count == 0 ? "the library sees no token" : $"the library sees: {labels}"),
            _ => throw Unavailable("several tokens", $"choose one with -pkcs11-token: {labels}"),
        };
    }

    private static nuint FindKey(Cryptoki library, nuint session, TokenAddress address)
    {
        byte[]? label = address.KeyLabel is null ? null : Encoding.UTF8.GetBytes(address.KeyLabel);
        return library.FindKeys(session, KeyClass.Private, label, address.KeyId) switch
        {
            [var only] => only,
            [] => throw Unavailable(
                address.KeyId is not null ? "no private key with that id and label"
                    : label is not null ? $"no private key with the label \"{address.KeyLabel}\""
                    : "no private key",
                address.Pin.Length > 0 ? "check -pkcs11-label" : "private keys show only after logging in: give -pkcs11-pin"),
            _ => throw Unavailable("several private keys", "choose one with -pkcs11-label"),
        };
    }

    private byte[]? ReadPublic(byte[]? label, byte[]? id, KeyField field) =>
        (label ?? id) is not null && library.FindKeys(session, KeyClass.Public, label, id) is [var first, ..]
            ? library.Read(session, first, field)
            : null;

    private static T Explained<T>(Func<T> call)
    {
        try
        {
            return call();
        }
        catch (DllNotFoundException missing)
        {
            throw Unavailable(missing.Message, "-pkcs11-module must be the path of a PKCS#11 library for this processor");
        }
        catch (TokenException failure)
        {
            throw failure.Result switch
            {
                TokenResult.PinIncorrect or TokenResult.PinInvalid or TokenResult.PinLenRange =>
                    Unavailable("wrong PIN", "check -pkcs11-pin; a token locks after a few wrong ones"),
                TokenResult.PinLocked => Unavailable("the PIN is locked", "the security officer has to set a new one"),
                _ => Unavailable($"the token fails with error 0x{(uint)failure.Result:x}", "check the token, and that the key may sign"),
            };
        }
    }

    private static PkiException Unavailable(string message, string fix) =>
        new(PkiErrorCategory.PrivateKey, PkiReason.Unavailable, $"PKCS#11: {message}", fix);
}
