using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Cryptography.Tokens;

namespace Cfssl.Hsm;

/// <summary>Where a key in a token is: the four <c>-pkcs11-*</c> flags, or a <c>pkcs11:</c> URI (RFC 7512) as <c>-ca-key</c>.</summary>
/// <param name="Module">Path of the PKCS#11 library.</param>
/// <param name="Token">Label of the token; null for the only one there is.</param>
/// <param name="KeyLabel">Label of the key; null for the only one in the token.</param>
/// <param name="Pin">The user's PIN; empty to try without logging in.</param>
internal sealed record TokenAddress(string Module, string? Token, string? KeyLabel, string Pin)
{
    public string? Serial { get; private init; }

    public byte[]? KeyId { get; private init; }

    /// <summary>The address that the options name; null if the CA key is not in a token.</summary>
    /// <exception cref="PkiException">The address is incomplete.</exception>
    public static TokenAddress? Of(CfsslOptions options)
    {
        TokenUri? uri = options.CaKey.StartsWith(TokenUri.Scheme, StringComparison.Ordinal) ? ParseUri(options.CaKey) : null;
        if (uri is null && options.Pkcs11Module.Length == 0)
            return null;
        string module = uri?.Module ?? NullIfEmpty(options.Pkcs11Module)
            ?? throw new PkiException(PkiErrorCategory.PrivateKey, PkiReason.Unavailable)
                .WithFix("name the token's library with -pkcs11-module, for example /usr/lib/softhsm/libsofthsm2.so");
        string? pin = uri?.PinSource is { } source
            ? NullIfEmpty(ReadPin(source.Contains(':', StringComparison.Ordinal) ? source : "file:" + source))
            : uri?.PinValue;
        return new TokenAddress(
            module, uri?.Token ?? NullIfEmpty(options.Pkcs11Token), uri?.Label ?? NullIfEmpty(options.Pkcs11Label),
            pin ?? ReadPin(options.Pkcs11Pin))
        {
            Serial = uri?.Serial,
            KeyId = uri?.Id,
        };
    }

    private static TokenUri ParseUri(string text)
    {
        try
        {
            return TokenUri.Parse(text);
        }
        catch (FormatException malformed)
        {
            throw new PkiException(PkiErrorCategory.PrivateKey, PkiReason.Unavailable, malformed.Message, $"write {TokenUri.Form}");
        }
    }

    // A PIN on the command line is visible to everyone on the machine, so it may also come from a file or a variable.
    private static string ReadPin(string pin) =>
        pin.StartsWith("file:", StringComparison.Ordinal) ? InputFile.ReadText(pin.StartsWith("file://", StringComparison.Ordinal) ? pin["file://".Length..] : pin["file:".Length..]).Trim()
            : pin.StartsWith("env:", StringComparison.Ordinal) ? Environment.GetEnvironmentVariable(pin["env:".Length..]) ?? ""
            : pin;

    private static string? NullIfEmpty(string text) => text.Length > 0 ? text : null;
}
