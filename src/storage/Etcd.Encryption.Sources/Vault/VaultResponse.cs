using System.Text.Json;
using System.Text.Json.Serialization;

namespace Etcd.Encryption.Sources.Vault;

/// <param name="Errors">In one line; empty if the body has none.</param>
/// <param name="Body">Null unless the call has succeeded.</param>
internal sealed record VaultResponse(int Status, string Errors, VaultBody? Body)
{
    private const int MostErrorLength = 300;

    public TimeSpan? RetryAfter { get; init; }

    public VaultData? Data => Body?.Data;

    /// <summary>How long a renewed token lasts.</summary>
    public TimeSpan? Lease => Body?.Auth is { LeaseDuration: > 0 and var seconds } ? TimeSpan.FromSeconds(seconds) : null;

    /// <summary>Whether a maximum TTL has shortened the <see cref="Lease"/>.</summary>
    public bool IsLeaseCapped => Body?.Warnings?.Any(static text => text.Contains("TTL value is capped", StringComparison.Ordinal)) == true;

    /// <summary>For messages.</summary>
    public string Said => $"HTTP {Status}{(Errors.Length > 0 ? ": " : "")}{Errors}";

    /// <summary>412 is from a replica that has not caught up, and 472 and 473 are from a standby.</summary>
    public bool IsOutOfService => Status is >= 500 or 408 or 412 or 429 or 472 or 473;

    /// <summary>With an RSA key, Vault responds to a ciphertext of another key with 500, as if it were out of order.</summary>
    public bool IsRsaFailure => Says("failed to RSA decrypt");

    /// <summary>Whether the same call may succeed in a moment. A sealed Vault waits for its operator.</summary>
    public bool IsBusy => Status is 412 or 429 or (>= 500 and not 501) && !IsRsaFailure && !Says("sealed");

    /// <param name="token">Is removed from the errors.</param>
    public static VaultResponse Parse(int status, Stream body, string token)
    {
        VaultBody? parsed;
        try
        {
            parsed = JsonSerializer.Deserialize(body, VaultJson.Default.VaultBody);
        }
        catch (JsonException)
        {
            parsed = null; // The error page of a load balancer: its status says enough.
        }
        string errors = string.Join(' ', string.Join("; ", parsed?.Errors ?? []).Split(default(char[]), StringSplitOptions.RemoveEmptyEntries));
        if (token.Length > 0)
            errors = errors.Replace(token, "…", StringComparison.Ordinal);
        return new VaultResponse(status, errors[..Math.Min(errors.Length, MostErrorLength)], status == 200 ? parsed : null);
    }

    public bool Says(string words) => Errors.Contains(words, StringComparison.OrdinalIgnoreCase);
}

internal sealed record VaultBody(VaultData? Data, VaultAuth? Auth, IReadOnlyList<string>? Errors, IReadOnlyList<string>? Warnings);

/// <summary>The result of the transit engine, or the description of a token. Times are in seconds.</summary>
internal sealed record VaultData(
    string? Ciphertext, byte[]? Plaintext, long? Ttl, DateTimeOffset? ExpireTime, long CreationTime, long CreationTtl, long ExplicitMaxTtl,
    long Period, int NumUses, bool Renewable, bool? Orphan, string? EntityId, string? Path, string? Role,
    IReadOnlyList<string>? Policies, IReadOnlyList<string>? IdentityPolicies);

internal sealed record VaultAuth(long LeaseDuration);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(VaultBody))]
[JsonSerializable(typeof(Dictionary<string, string>))]
internal sealed partial class VaultJson : JsonSerializerContext;
