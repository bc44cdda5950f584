namespace Etcd.Cryptography.Tokens;

/// <summary>A <c>pkcs11:</c> URI (RFC 7512) that names a key. Not a record: nothing may print the PIN.</summary>
public sealed class TokenUri
{
    public const string Scheme = "pkcs11:", Form = "pkcs11:token=TOKEN;object=KEY?module-path=LIBRARY&pin-source=FILE";

    /// <summary>The second row is in the URIs that p11tool prints, and is not needed to find a key.</summary>
    private static readonly string[] s_attributes =
    [
        "token", "serial", "object", "id", "module-path", "pin-source", "pin-value",
        "type", "model", "manufacturer", "library-manufacturer", "library-description", "library-version",
    ];

    private readonly Dictionary<string, string> _encoded;

    private TokenUri(Dictionary<string, string> encoded) => _encoded = encoded;

    public string? Module => Text("module-path");

    public string? PinSource => Text("pin-source");

    public string? PinValue => Text("pin-value");

    public string? Token => Text("token");

    public string? Serial => Text("serial");

    public string? Label => Text("object");

    public byte[]? Id => _encoded.TryGetValue("id", out string? id)
        ? System.Web.HttpUtility.UrlDecodeToBytes(id.Replace("+", "%2b", StringComparison.Ordinal))
        : null;

    /// <exception cref="FormatException">Its message repeats no part of the text, which may be a piece of the PIN.</exception>
    public static TokenUri Parse(string text)
    {
        var encoded = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string part in text[Scheme.Length..].Split([';', '?', '&'], StringSplitOptions.RemoveEmptyEntries))
        {
            if (part.Split('=', 2) is not [var name, { Length: > 0 } value] || !s_attributes.Contains(name) || !encoded.TryAdd(name, value))
                throw new FormatException($"attribute {encoded.Count + 1} of the pkcs11: URI is unknown, empty or repeated");
        }
        return new TokenUri(encoded);
    }

    /// <summary>Without PIN and module.</summary>
    public override string ToString() =>
        Scheme + string.Join(';', s_attributes.Take(4).Where(_encoded.ContainsKey).Select(name => $"{name}={_encoded[name]}"));

    private string? Text(string name) => _encoded.TryGetValue(name, out string? value) ? Uri.UnescapeDataString(value) : null;
}
