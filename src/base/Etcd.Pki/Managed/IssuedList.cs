using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Etcd.Pki.Managed;

/// <summary>One line of the list.</summary>
/// <param name="Owner">A holder of certificates, <see cref="IssuedList.Cas"/> or <see cref="IssuedList.Stolen"/>.</param>
internal sealed record ListEntry(string Owner, string Value)
{
    private const string Version = "v1/";

    /// <summary>The key of the permission that stores it.</summary>
    public string Text => $"{Version}{Owner}={Value}";

    /// <summary>Null for a line of another version.</summary>
    public static ListEntry? Parse(string text) =>
        text.StartsWith(Version, StringComparison.Ordinal) && text[Version.Length..].Split('=') is [var owner, var value]
            ? new ListEntry(owner, value)
            : null;
}

/// <summary>The keys that the cluster has certified, and the CAs that it has agreed on (docs/formats/certificates.md#the-list).</summary>
/// <remarks>Immutable. It is stored as the permissions of a role that no user has, which Go's etcd replicates like any other.</remarks>
internal sealed class IssuedList
{
    public const string RoleName = "etcd:certificates";

    /// <summary>Owns hashes of rotation files.</summary>
    public const string Cas = "cas";

    /// <summary>Owns the last generation of CAs that may be stolen, until those are replaced.</summary>
    public const string Stolen = "stolen";

    /// <summary>In place of a key, for a client all of whose keys have ended.</summary>
    public const string NoKey = "none";

    private const string Revoked = "revoked:";
    private const int HashBytes = 16;

    private readonly ILookup<string, ListEntry> _byOwner;
    private readonly bool _hasRevocations;

    public IssuedList(IEnumerable<ListEntry> entries)
    {
        _byOwner = entries.ToLookup(static entry => entry.Owner, StringComparer.Ordinal);
        _hasRevocations = Revocations.Any();
    }

    public IEnumerable<ListEntry> Entries => _byOwner.SelectMany(static same => same);

    /// <summary>0 unless a rotation for stolen keys is under way.</summary>
    public long StolenGeneration => Of(Stolen)
        .Select(static entry => long.TryParse(entry.Value, NumberStyles.None, CultureInfo.InvariantCulture, out long last) ? last : 0)
        .DefaultIfEmpty().Max();

    /// <summary>The keys that <c>client revoke</c> has ended.</summary>
    public IEnumerable<(Holder Client, string Key)> Revocations =>
        from entry in Entries
        where entry.Owner.StartsWith(Revoked, StringComparison.Ordinal)
        let client = HolderOf($"client:{entry.Owner[Revoked.Length..]}")
        where client is not null
        select (client, entry.Value);

    /// <param name="keys">Of the role's permissions.</param>
    public static IssuedList From(IEnumerable<string> keys) => new(keys.Select(ListEntry.Parse).OfType<ListEntry>());

    public static string OwnerOf(Holder holder) => holder.Generation.Length > 0
        ? $"client:{holder.Name}:{holder.Generation}"
        : $"{(holder.IsClient ? "root" : "member")}:{holder.MemberId:x}";

    /// <summary>Null if that is not a holder.</summary>
    public static Holder? HolderOf(string owner) => owner.Split(':') switch
    {
        ["client", var name, var generation] => Holder.Client(name, generation),
        [var kind and ("root" or "member"), var hex]
            when ulong.TryParse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id) => Holder.Member(kind, id),
        _ => null,
    };

    /// <summary>The first half of the SHA-256 of its SubjectPublicKeyInfo.</summary>
    public static string NameOf(PublicKey key) => Convert.ToHexStringLower(SHA256.HashData(key.ExportSubjectPublicKeyInfo()), 0, HashBytes);

    public static bool IsKeyName(string text) => text.Length == 2 * HashBytes && text.All(char.IsAsciiHexDigitLower);

    public static ListEntry RevocationOf(Holder client, string key) => new($"{Revoked}{client.Name}:{client.Generation}", key);

    public IEnumerable<ListEntry> Of(string owner) => _byOwner[owner];

    public IEnumerable<string> KeysOf(Holder holder) => Of(OwnerOf(holder)).SelectMany(static entry => entry.Value.Split('+'));

    // Stored by sharp.3: members and clients without any entry.
    /// <summary>A holder without any entry is known by its name alone: it is new, older than the list, or restored.</summary>
    public bool Allows(Holder holder, string key) => !IsRevoked(holder, key) && (!KeysOf(holder).Any() || KeysOf(holder).Contains(key));

    public bool IsRevoked(Holder holder, string key) => _hasRevocations && Has(RevocationOf(holder, key));

    /// <summary>Whether some entry records that the user has asked for a certificate or an invitation.</summary>
    public bool NamesAsker(string user) => Entries.Any(
        entry => entry.Value.Split('+') is [_, .., var asker, _, _] && entry.Owner.Split(':')[0] is "issued" or "inviter" or "admitted"
            && Uri.UnescapeDataString(asker) == user);

    public bool Has(ListEntry entry) => Of(entry.Owner).Contains(entry);

    /// <param name="rotationFile">Its text.</param>
    public static ListEntry EntryOf(string rotationFile) =>
        new(Cas, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(rotationFile))));
}
