using Etcd.Protocol.Errors;
using Etcd.Protocol.Membership;
using Etcd.Server.Capabilities;
using Etcd.Server.Proposals;
using Etcd.Server.Versions;
using Etcd.Store.Apply;
using Etcd.Store.Membership;
using Action = Etcd.Protocol.Rpc.DowngradeRequest.Types.DowngradeAction;

namespace Etcd.Server.Membership;

/// <summary>Maintenance.Downgrade (docs/formats/api.md#maintenance): allows members of the minor version below to join.</summary>
internal sealed class DowngradeCalls(
    Cluster cluster, ClusterCapabilities capabilities, VersionMonitor versions, Proposer proposer,
    Func<CancellationToken, ValueTask> readBarrier)
{
    /// <returns>The version as Downgrade answers it: major.minor.</returns>
    public async ValueTask<string> RunAsync(Action action, string version, CancellationToken cancellationToken)
    {
        if (action is not (Action.Validate or Action.Enable or Action.Cancel))
            throw new EtcdException(EtcdError.UnknownMethod);
        if (action != Action.Cancel)
            CheckFormat(version);
        if (cluster.Current.Version is not { } current)
            throw new EtcdException(EtcdError.ClusterVersionNotFoundDuringDowngrade);
        await readBarrier(cancellationToken); // Whether a downgrade is possible is the cluster's to say, not this member's.
        if (action == Action.Cancel)
            await CancelAsync(cancellationToken);
        else
            Validate(current, version);
        if (action == Action.Enable)
            await SetAsync(new DowngradeInfoSetRequest { Enabled = true, Ver = Normal(version) }, cancellationToken);
        return $"{current.Major}.{current.Minor}";
    }

    private async ValueTask CancelAsync(CancellationToken cancellationToken)
    {
        // Etcd 3.4 knows no downgrades, and crashes when it applies such an entry.
        if (cluster.Current.Version >= ClusterVersion.V35 || cluster.Current.Downgrade.Enabled)
            await SetAsync(new DowngradeInfoSetRequest { Enabled = false }, cancellationToken);
        if (cluster.Current.Version < ClusterVersion.V35 && await versions.UndoDowngradeTo34Async(cancellationToken) is { } error)
            throw new EtcdException(error);
    }

    private static void CheckFormat(string version)
    {
        string[] parts = version.Split('.');
        if (parts.Length is < 2 or > 3 || !parts.All(static p => int.TryParse(p, out int n) && n >= 0))
            throw new EtcdException(EtcdError.WrongDowngradeVersionFormat);
    }

    private void Validate(ClusterVersion current, string version)
    {
        string[] parts = version.Split('.');
        if (int.Parse(parts[0]) != current.Major || int.Parse(parts[1]) != current.Minor - 1 || current < ClusterVersion.V35)
            throw new EtcdException(EtcdError.InvalidDowngradeTargetVersion);
        if (capabilities.MayHaveGoBefore(ClusterVersion.V36))
        {
            throw new EtcdException(new EtcdError(
                StatusCode.FailedPrecondition,
                "etcdserver: a member may run etcd 3.5, which exits at a downgrade; run this server on every member first"));
        }
        if (cluster.Current.Downgrade.Enabled)
            throw new EtcdException(EtcdError.DowngradeInProcess);
    }

    private static string Normal(string version) => string.Join('.', version.Split('.').Take(2)) + ".0";

    private async ValueTask SetAsync(DowngradeInfoSetRequest request, CancellationToken cancellationToken)
    {
        if ((await proposer.ProposeOwnAsync(RequestKind.DowngradeInfoSet, request, cancellationToken)).Error is { } error)
            throw new EtcdException(error);
    }
}
