namespace Etcd.Server.Boot;

/// <summary>The log continues a database that is not there. The message is etcd's.</summary>
internal sealed class MissingDatabaseException(string reason)
    : Exception("failed to recover v3 backend from snapshot: failed to find database snapshot file (snap: snapshot file doesn't exist)")
{
    public string Reason => reason;
}
