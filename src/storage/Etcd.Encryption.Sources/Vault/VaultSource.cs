using System.Text;
using System.Text.RegularExpressions;
using Etcd.Foundation.Health;

namespace Etcd.Encryption.Sources.Vault;

/// <summary><c>vault:MOUNT/KEY[?token-file=PATH]</c>: a key of the transit engine. A wrapped key is Vault's ciphertext as ASCII.</summary>
internal sealed partial class VaultSource : IOperatorSource
{
    public const string Scheme = "vault:";

    /// <summary>Well-formed, and made by no key.</summary>
    private const string ProbeText = "vault:v1:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

    private readonly string _mount, _key;
    private readonly VaultClient _vault;
    private readonly VaultToken _token;

    public VaultSource(string text, Func<string, string?> environment)
    {
        // The text is not repeated: a token may have been put into it.
        if (Syntax().Match(text) is not { Success: true, Groups: var parts })
        {
            throw Invalid.Key(
                "the encryption key is not of the form vault:MOUNT/KEY or vault:MOUNT/KEY?token-file=PATH",
                "write vault:transit/etcd, with the address in VAULT_ADDR, and the token in VAULT_TOKEN or in the file");
        }
        (_mount, _key) = (parts["mount"].Value, parts["key"].Value);
        _vault = new VaultClient(environment, parts["file"].Success ? parts["file"].Value : null);
        _token = new VaultToken(_vault);
    }

    public string Location => $"{Scheme}{_mount}/{_key}";

    public string ReadKeyName() => Location;

    public void Probe(CancellationToken cancellationToken)
    {
        if (Decrypt(ProbeText, cancellationToken) is var probe && (IsKeyMissing(probe) || !(probe.Status == 400 || probe.IsRsaFailure)))
            throw Explain(probe);
    }

    public IEnumerable<Expiry> Renew(CancellationToken cancellationToken) =>
        new[] { _token.Renew(cancellationToken), _vault.OwnCertificateExpiry, _vault.CaExpiry }.OfType<Expiry>();

    public WrappedKey Wrap(byte[] dataKey, CancellationToken cancellationToken)
    {
        // If its policy allows, Vault creates a key that it is asked to encrypt with, so a typing error would go unnoticed.
        Probe(cancellationToken);
        VaultResponse response = _vault.Post($"{_mount}/encrypt/{_key}", "plaintext", Convert.ToBase64String(dataKey), cancellationToken);
        return new WrappedKey(Location, Encoding.ASCII.GetBytes(response.Data?.Ciphertext ?? throw Explain(response)));
    }

    public byte[]? TryUnwrap(WrappedKey wrapped, CancellationToken cancellationToken)
    {
        // The rest of the name is not compared: a mount can be moved, and a key restored under another name.
        if (!wrapped.KeyName.StartsWith(Scheme, StringComparison.Ordinal))
            return null;
        VaultResponse response = Decrypt(Encoding.ASCII.GetString(wrapped.Bytes), cancellationToken);
        bool isOtherKey = response.Says("message authentication failed") || response.Says("too new") || response.IsRsaFailure
            || (response.Says("too old") && wrapped.KeyName != Location);
        return response.Data?.Plaintext ?? (isOtherKey ? null : throw Explain(response));
    }

    public void Review(IEnumerable<string> dataDirectories, Action<string, string> warn)
    {
        if (_vault.Address is { Scheme: "http", IsLoopback: false })
            warn($"Vault's token and the data keys go to {_vault} unencrypted", "use an https address in VAULT_ADDR");
        _vault.TokenFile?.WarnIfExposed(dataDirectories, warn);
    }

    public void Dispose()
    {
    }

    private static bool IsKeyMissing(VaultResponse response) => response.Says("key not found");

    private VaultResponse Decrypt(string ciphertext, CancellationToken cancellationToken) =>
        _vault.Post($"{_mount}/decrypt/{_key}", "ciphertext", ciphertext, cancellationToken);

    private KeyException Explain(VaultResponse response)
    {
        string said = response.Said;
        string policy = $"{Rule("encrypt")} {Rule("decrypt")}";
        string Rule(string action) => $"path \"{_mount}/{action}/{_key}\" {{ capabilities = [\"update\"] }}";
        return response.Status switch
        {
            503 when response.Says("sealed") => new(KeyError.Unavailable, $"{_vault} is sealed", "unseal it: vault operator unseal"),
            _ when response.IsOutOfService =>
                new(KeyError.Unavailable, $"{_vault} cannot serve requests ({said})", "check it with: vault status"),
            401 or 403 when !_vault.HasToken => Invalid.Key(
                $"{_vault} needs a token for {Location}", $"set VAULT_TOKEN, or write {Location}?token-file=PATH"),
            401 or 403 => Invalid.Key(
                $"{_vault} denies the use of {Location} ({said})",
                $"the token needs the policy {policy}. If it has expired, which can happen while its member is stopped, "
                + _token.FixFor(data: null)),
            404 => Invalid.Key(
                $"{_vault} has no transit engine at {_mount}/ ({said})",
                $"check the name and VAULT_NAMESPACE; for a new engine, run vault secrets enable -path={_mount} transit"),
            _ when IsKeyMissing(response) => Invalid.Key(
                $"{_vault} has no key {_key} in {_mount}/",
                $"check the name; for a first key, run vault write -f {_mount}/keys/{_key} and give the token the policy {policy}"),
            _ when response.Says("too old") => Invalid.Key(
                $"{_vault} no longer allows the version of {Location} that the data needs",
                $"vault write {_mount}/keys/{_key}/config min_decryption_version=1"),
            _ => Invalid.Key(
                $"unexpected response of {_vault} for {Location} ({said})",
                "check VAULT_ADDR, and that the key can encrypt and was made without derived=true"),
        };
    }

    [GeneratedRegex(
        @"^vault:(?<mount>[\w-][\w.-]*(/[\w-][\w.-]*)*)/(?<key>[\w-][\w.-]*)(\?token-file=(?<file>.+))?\z",
        RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex Syntax();
}
