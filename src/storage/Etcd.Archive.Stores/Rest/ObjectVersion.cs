using System.Globalization;

namespace Etcd.Archive.Stores.Rest;

/// <summary>An entry in a listing that includes the objects which versioning keeps.</summary>
/// <param name="CreatedText">As the store writes it: by RFC 1123 or RFC 3339.</param>
internal sealed record ObjectVersion(string Key, bool IsDeleted, string? CreatedText)
{
    public DateTimeOffset? Created =>
        DateTimeOffset.TryParse(CreatedText, CultureInfo.InvariantCulture, out DateTimeOffset time) ? time : null;
}
