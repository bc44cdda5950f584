using System.Globalization;
using Etcd.Foundation;

namespace Etcd.Pki.Managed;

/// <summary>The quota of one of a client's prefixes (docs/formats/certificates.md#quotas). A figure of null is not limited.</summary>
/// <remarks>It is stored as a permission of a role that no user has, which only root can change and Go's etcd replicates like any other.
/// It ends with the client, because it names the client's generation.</remarks>
internal sealed record ClientQuota(ClientRole Owner, string Prefix, long? Bytes, long? Keys)
{
    public const string RoleName = "etcd:quotas";

    /// <summary>The key of the permission that stores it.</summary>
    public string Text =>
        new ListEntry(Owner.Name, string.Create(CultureInfo.InvariantCulture, $"{Bytes}+{Keys}+{Uri.EscapeDataString(Prefix)}")).Text;

    /// <returns>Null for a key of another version, and for any key that <see cref="Text"/> would not give.</returns>
    public static ClientQuota? Parse(string text) =>
        ListEntry.Parse(text) is { } entry && ClientRole.Parse(entry.Owner) is { } owner
        && entry.Value.Split('+') is [var bytes, var keys, [_, ..] prefix]
        && new ClientQuota(owner, Uri.UnescapeDataString(prefix), ParseCount(bytes), ParseCount(keys)) is var quota
        && quota is not { Bytes: null, Keys: null } && quota.Text == text
            ? quota
            : null;

    /// <returns>Null unless it is a size above 0.</returns>
    public static long? ParseSize(string text) => ByteCount.Parse(text) is > 0 and var bytes ? bytes : null;

    /// <returns>Null unless it is a whole number above 0.</returns>
    public static long? ParseCount(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long count) && count > 0 ? count : null;
}
