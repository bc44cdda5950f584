using Etcd.Archive;

namespace Etcd.Server.Archiving;

/// <summary>The continuous backup (docs/backup.md).</summary>
public sealed record ArchiveOptions
{
    /// <summary>Null: nothing is archived. Whoever opened it closes it, after the member.</summary>
    public IObjectStore? Store { get; set; }

    /// <summary>Zero keeps everything.</summary>
    public TimeSpan Retention { get; set; } = TimeSpan.FromDays(7);

    public TimeSpan BaseInterval { get; set; } = TimeSpan.FromDays(1);

    /// <summary>Zero is never.</summary>
    public TimeSpan ProofInterval { get; set; } = TimeSpan.FromDays(1);
}
