using System.Globalization;
using Etcd.Audit.Format;

namespace Etcd.Audit.Reading;

/// <summary>Where the copies of checkpoints lie in an archive, beside its timelines (docs/formats/audit.md#in-the-archive).</summary>
public static class ArchivedCheckpoints
{
    public const string Root = "audit";

    /// <summary>Of one object.</summary>
    public const int MaxBytes = 8 << 10;

    public static string FolderOf(string chain) => $"{Root}/{chain}";

    public static string NameOf(AuditLine checkpoint) =>
        string.Create(CultureInfo.InvariantCulture, $"{FolderOf(checkpoint.Chain)}/{checkpoint.Sequence:D20}");
}
