namespace Etcd.Client.Extensions;

/// <summary>Work that only one instance of a program does at a time; see <c>AddEtcdLeaderService</c>.</summary>
public interface ILeaderWork
{
    /// <summary>Called once for each leadership, in a new scope of the program's services.</summary>
    /// <remarks>If it returns, the instance stays the leader. If it throws, the exception is logged, and the instance resigns and campaigns
    /// again after 5 s.</remarks>
    /// <param name="cancellationToken">Cancelled when the leadership is lost and when the program stops.</param>
    Task RunAsync(IEtcdOwnership leadership, CancellationToken cancellationToken);
}
