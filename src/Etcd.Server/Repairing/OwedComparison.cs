namespace Etcd.Server.Repairing;

/// <summary>The least that a start must compare with the other members, whatever the size of the database.</summary>
internal enum OwedComparison
{
    None,

    /// <summary>The data may differ. Revisions will do if hashes take too long.</summary>
    Revisions,

    /// <summary>A hash has differed at the same revision, so only equal hashes clear the member.</summary>
    Hashes,
}
