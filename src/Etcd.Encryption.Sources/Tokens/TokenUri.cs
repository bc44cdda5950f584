using Etcd.Encryption.Sources.Files;

namespace Etcd.Encryption.Sources.Tokens;

/// <summary>A <c>pkcs11:</c> URI (RFC 7512) that names a secret key. Not a record: nothing may print the PIN.</summary>
internal sealed class TokenUri
{
    public const string Scheme = "pkcs11:";

    private const string Form = "write pkcs11:token=TOKEN;object=KEY?module-path=LIBRARY&pin-source=FILE";

    /// <summary>The second row is in the URIs that p11tool prints, and is not needed to find a key.</summary>
    private static readonly string[] s_attributes =
    [
        "token", "serial", "object", "id", "module-path", "pin-source", "pin-value",
        "type", "model", "manufacturer", "library-manufacturer", "library-description", "library-version",
    ];

    private readonly Dictionary<string, string> _encoded;

    private TokenUri(Dictionary<string, string> encoded, Func<string, string?> environment)
    {
        _encoded = encoded;
        Module = Text("module-path") ?? throw Invalid.Key("the pkcs11: URI has no module-path", Form);
        if (Label is null && Id is null)
            throw Invalid.Key("the pkcs11: URI names no key: it has neither object nor id", Form);
        if (Text("pin-source") is { } source)
            PinFile = new SecretFile(KeyPath.Resolve(source, environment), "the PIN file", "check pin-source");
    }

    public string Module { get; }

    public SecretFile? PinFile { get; }

    public string? Token => Text("token");

    public string? Serial => Text("serial");

    public string? Label => Text("object");

    public byte[]? Id => _encoded.TryGetValue("id", out string? id) ? System.Web.HttpUtility.UrlDecodeToBytes(id.Replace("+", "%2b", StringComparison.Ordinal)) : null;

    public bool HasPinValue => _encoded.ContainsKey("pin-value");

    /// <summary>No part of the text is repeated in an error: it may be a piece of the PIN.</summary>
    public static TokenUri Parse(string text, Func<string, string?> environment)
    {
        var encoded = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string part in text[Scheme.Length..].Split([';', '?', '&'], StringSplitOptions.RemoveEmptyEntries))
        {
            if (part.Split('=', 2) is not [var name, { Length: > 0 } value] || !s_attributes.Contains(name) || !encoded.TryAdd(name, value))
                throw Invalid.Key($"attribute {encoded.Count + 1} of the pkcs11: URI is unknown, empty or repeated", Form);
        }
        return new TokenUri(encoded, environment);
    }

    /// <returns>Null to try without logging in.</returns>
    public string? ReadPin() => PinFile?.ReadText() ?? Text("pin-value");

    /// <summary>Without PIN and module.</summary>
    public override string ToString() =>
        Scheme + string.Join(';', s_attributes.Take(4).Where(_encoded.ContainsKey).Select(name => $"{name}={_encoded[name]}"));

    private string? Text(string name) => _encoded.TryGetValue(name, out string? value) ? Uri.UnescapeDataString(value) : null;
}
