using Etcd.Archive;
using Etcd.Store.Auth;

namespace Etcd.Server.Archiving;

/// <summary>The continuous backup (docs/recover/backup.md).</summary>
public sealed record ArchiveOptions
{
    /// <summary>Null: nothing is archived. Whoever opened it closes it, after the member.</summary>
    public IObjectStore? Store { get; set; }

    /// <summary>Zero keeps everything.</summary>
    public TimeSpan Retention { get; set; } = TimeSpan.FromDays(7);

    public TimeSpan BaseInterval { get; set; } = TimeSpan.FromDays(1);

    /// <summary>Zero is never.</summary>
    public TimeSpan ProofInterval { get; set; } = TimeSpan.FromDays(1);

    /// <summary>The code of the archive's end, with which an operator lets a copy succeed its original; empty for none.</summary>
    public string TakeOver { get; set; } = "";

    /// <summary>Gives what tells a folder from its copies, and stays when it is renamed or its disk is mounted elsewhere.</summary>
    public Func<string, ulong> IdentifyFolder { get; set; } = static _ => 0;

    /// <summary>Null unless the cluster is managed.</summary>
    public DescribeSetup? Setup { get; set; }
}

/// <summary>What a bare machine needs beside the data. It gives the same array until something changes, and may block.</summary>
/// <exception cref="IOException">A file cannot be read.</exception>
public delegate byte[] DescribeSetup(AuthView auth, bool withPrivateKeys);
