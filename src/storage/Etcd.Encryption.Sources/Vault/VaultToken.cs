using System.Diagnostics;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Health;
using Etcd.Foundation.Platform;
using Etcd.Settings;

namespace Etcd.Encryption.Sources.Vault;

/// <summary>Renews a member's token where Vault allows it, and finds out when it expires. Thread-safe.</summary>
/// <remarks>Every time comes from Vault as a duration, because the two clocks may differ or jump.</remarks>
internal sealed class VaultToken(VaultClient vault)
{
    private const string What = "vault-token", Noun = "a Vault token";
    private const string OfParent = "the token is not an orphan, so Vault revokes it when the token that made it expires or is revoked";

    /// <summary>Vault does not tell a token's maximum TTL, but cuts a longer renewal down to it.</summary>
    private const string LongestRenewal = "87600h";

    /// <summary>Longer than Vault's default TTL of 32 days, so that <c>etcd init</c> already warns of such a token.</summary>
    private static readonly TimeSpan s_notice = TimeSpan.FromDays(45);

    private static readonly TimeSpan s_renewalInterval = TimeSpan.FromHours(1), s_shortLife = TimeSpan.FromDays(7);

    /// <summary>A member checks its key this often, and each check is one use of the token.</summary>
    private static readonly TimeSpan s_timePerUse = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private Renewal? _renewal;
    private Finding? _last;

    /// <returns>Null if the token never expires, or if it does not work, which the check of the key reports.</returns>
    public Expiry? Renew(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            try
            {
                string token = vault.ReadToken();
                if (_last is { } last && last.Token == token && last.Age < last.Pause)
                    return last.Expiry;
                return (_last = Ask(token, cancellationToken))?.Expiry;
            }
            catch (KeyException failure)
            {
                return _last?.WithoutRenewal(failure);
            }
        }
    }

    private static TimeSpan PauseFor(TimeSpan life) => life / 3 < s_renewalInterval ? life / 3 : s_renewalInterval;

    private Finding? Ask(string token, CancellationToken cancellationToken)
    {
        VaultResponse lookup = Served(vault.Get("auth/token/lookup-self", cancellationToken));
        VaultData? data = lookup.Data is { Ttl: not null } ? lookup.Data : null;
        if (lookup.Says("invalid token") || data is { Ttl: 0, ExpireTime: null, NumUses: <= 0 })
            return null;
        bool hasAgent = data is not null && HasAgent(data);
        TimeSpan? left = data is null or { Ttl: 0, ExpireTime: null } ? null : TimeSpan.FromSeconds(data.Ttl!.Value);
        if (_renewal is { } earlier && (earlier.Token, earlier.Created) != (token, data?.CreationTime))
            _renewal = null;
        if (data is null or { Renewable: true } && !(left > _renewal?.Lease - PauseFor(_renewal?.Lease ?? default)))
        {
            string increment = hasAgent ? "0" : LongestRenewal;
            VaultResponse renewed = vault.Post("auth/token/renew-self", "increment", increment, cancellationToken);
            // A proxy with a cache fails every renewal but the first, and renews the token itself. The lookup shows if it stops.
            if (renewed.IsOutOfService && data is not null && (hasAgent || !vault.HasToken))
            {
                hasAgent = true;
            }
            else
            {
                _renewal = Served(renewed).Lease is { } lease ? new(token, data?.CreationTime, lease, renewed.IsLeaseCapped) : null;
                left = _renewal?.Lease ?? left;
            }
        }
        (TimeSpan? end, Expiry expiry) = Judge(data, left, hasAgent);
        // Vault does not tell who the parent is, or when it ends. An end that is near enough to be announced says more.
        if (data is { Orphan: false } && !hasAgent && (expiry.IsRenewed || end > s_notice))
            (end, expiry) = (null, expiry with { IsRenewed = false, Caveat = null, Cause = OfParent });
        // Each question would take one of a limited number of uses.
        TimeSpan pause = data?.NumUses > 0 ? PauseFor(left ?? TimeSpan.MaxValue) : TimeSpan.Zero;
        return new Finding(token, expiry, end, pause);
    }

    private (TimeSpan? Left, Expiry Expiry) Judge(VaultData? data, TimeSpan? left, bool hasAgent)
    {
        Expiry Because(string cause) => new(What, Noun, End: null) { Cause = cause, Fix = FixFor(data), Notice = s_notice };

        if (data is { NumUses: > 0 } && !hasAgent && !(left < data.NumUses * s_timePerUse && !IsPeriodic(data)))
            return (data.NumUses * s_timePerUse, Because(KeySources.LimitedUses));
        if (left is not { } ttl)
        {
            return (null, Because($"{vault} lets the token neither look itself up nor renew itself") with
            {
                Fix = "add to its policy: path \"auth/token/lookup-self\" { capabilities = [\"read\"] } "
                    + "path \"auth/token/renew-self\" { capabilities = [\"update\"] }",
            });
        }
        if (hasAgent)
        {
            return (ttl, Because("the token is from a login, and no agent has replaced it") with
            {
                // Vault Agent logs in again while at least a tenth of the TTL is left.
                IsRenewed = ttl.TotalSeconds > data!.CreationTtl / 20.0,
                Caveat = vault.TokenFile is { } file && !MemoryFiles.Has(file.Path) && data.Period == 0
                    ? $"the token in {file.Path} expires unless an agent logs in again and replaces it"
                    : null,
            });
        }
        if (!IsPeriodic(data))
        {
            return (ttl, Because(
                _renewal is not null ? "Vault does not renew the token beyond its maximum TTL"
                : data!.Renewable ? "the token's policy does not allow auth/token/renew-self"
                : "the token is not renewable"));
        }
        if (data is { ExplicitMaxTtl: > 0, ExpireTime: { } expires })
        {
            double age = expires.ToUnixTimeSeconds() - data.Ttl!.Value - data.CreationTime;
            return (TimeSpan.FromSeconds(data.ExplicitMaxTtl - age), Because("the token has an explicit maximum TTL"));
        }
        return (ttl, Because("the token is periodic") with
        {
            IsRenewed = true,
            Caveat = _renewal!.Lease < s_shortLife
                ? $"Vault's token expires if the member is stopped for longer than its period of {GoDuration.Format(_renewal.Lease)}"
                : null,
        });
    }

    /// <summary>A token does not show the period that it has from a role. Vault then ignores the length that a renewal asks for.</summary>
    private bool IsPeriodic(VaultData? data) => _renewal is { IsCapped: false, Lease.TotalSeconds: var lease }
        && (data is null or { Period: > 0 } or { Role: [_, ..] } || lease == data.CreationTtl);

    /// <summary>Whether something presumably logs in again and replaces the token. A long-lived token on a disk may have been put there by
    /// hand.</summary>
    private bool HasAgent(VaultData data) => data.Path is [_, ..] path && !path.StartsWith("auth/token/", StringComparison.Ordinal)
        && (!vault.HasToken || (vault.TokenFile is { Credential: null } file
            && (data.CreationTtl <= s_shortLife.TotalSeconds || MemoryFiles.Has(file.Path))));

    /// <summary>How to give the member a periodic token with the same policies.</summary>
    public string FixFor(VaultData? data)
    {
        string[] policies = [.. (data?.Policies ?? []).Concat(data?.IdentityPolicies ?? []).Except(["default", "root"])];
        string create = "vault token create -orphan -period=768h -field=token "
            + ShellLine.Of($"{policies.DefaultIfEmpty("etcd").Select(static policy => $"-policy={policy}")}");
        return vault.TokenFile switch
        {
            { Credential: { } name } =>
                $"make a periodic token with `{create}`, then {UnitCredential.HowToChange(name)}, and restart the member",
            { Path: var path } => ShellLine.Of($"write a periodic token: `token=$({create:ready}) && echo \"$token\" > {path}`. "
                + $"If Vault Agent writes that file, check that it runs, and let it write to /run"),
            _ when vault.HasToken =>
                SystemdCredential.CompleteFix($"make a periodic token with `{create}`, and restart the member with it in VAULT_TOKEN"),
            _ => $"check that the proxy at VAULT_ADDR logs in again, or give it a periodic token: `{create}`",
        };
    }

    private VaultResponse Served(VaultResponse response) => response.IsOutOfService
        ? throw new KeyException(KeyError.Unavailable, $"{vault} cannot serve requests ({response.Said})", "check it with: vault status")
        : response;

    /// <param name="Created">Tells apart the tokens that a proxy adds.</param>
    private sealed record Renewal(string Token, long? Created, TimeSpan Lease, bool IsCapped);

    /// <param name="pause">For how long Vault is not asked again.</param>
    private sealed class Finding(string token, Expiry expiry, TimeSpan? left, TimeSpan pause)
    {
        private readonly long _foundAt = Stopwatch.GetTimestamp();

        public string Token => token;

        public TimeSpan Pause => pause;

        public TimeSpan Age => Stopwatch.GetElapsedTime(_foundAt);

        public Expiry Expiry => expiry with { End = DateTimeOffset.UtcNow + (left - Age) };

        /// <summary>A short outage of Vault does not endanger the token.</summary>
        public Expiry WithoutRenewal(KeyException failure) => expiry.IsRenewed && Age > left / 4
            ? Expiry with { IsRenewed = false, Cause = $"the token cannot be renewed: {failure.Message}", Fix = failure.Fix }
            : Expiry;
    }
}
