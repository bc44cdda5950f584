namespace Etcd.Server.Boot;

/// <summary>Finds the first members of a new cluster, which do not know each other yet (<c>--discovery</c>).</summary>
public interface IClusterDiscovery
{
    /// <summary>Registers this member and waits until all members have registered. Called only when a member starts for the first time.</summary>
    /// <param name="memberId">From its own URLs and the token.</param>
    /// <param name="self">This member as <c>name=url,name=url</c>.</param>
    /// <returns>All members, in the form of <c>--initial-cluster</c>.</returns>
    /// <exception cref="BootException">The cluster can not be formed this way; says why and what to do.</exception>
    Task<string> JoinAsync(ulong memberId, string self, CancellationToken cancellationToken);
}
