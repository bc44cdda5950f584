using Etcd.Cli;
using Etcd.Client;
using Etcd.Protocol.Archiving;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcdctl.Cli;

namespace Etcdctl.Commands.Archive;

/// <summary>Waits until a cluster's archive has a change that was just made. The archive follows the cluster, so until then a restore
/// would undo the change, and the command is incomplete.</summary>
internal sealed class ArchiveWait(Invocation invocation, EtcdClient client)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    /// <summary>A restored cluster begins its timeline only after 30 s.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);

    /// <summary>An archive that reports a problem may not recover by itself.</summary>
    private static readonly TimeSpan s_limitWithProblem = TimeSpan.FromSeconds(10);

    /// <summary>The last that was read; null if the cluster has no archive, or does not tell this user.</summary>
    public ArchiveStatusResponse? Status { get; private set; }

    /// <summary>The change has replaced keys, so it is in the archive only with a new base.</summary>
    public bool NeedsNewBase { get; init; }

    /// <summary>Runs a change that takes access away, and waits if the cluster has an archive. Go's etcdctl has these commands too, so
    /// they print nothing more in any other cluster.</summary>
    /// <param name="newLogin">The user whose password the change sets, who may be the caller.</param>
    public static async Task RevokeAsync(Invocation invocation, EtcdClient client, Func<Task> change, EtcdCredentials? newLogin = null)
    {
        // The change may end the caller's own right to ask.
        ArchiveStatusResponse? seen = null;
        bool? hasArchive = await HasArchiveAsync();
        await change();
        if (hasArchive == false)
            return;
        using EtcdClient? renewed = invocation.Settings is { Credentials: { } own } settings && own.UserName == newLogin?.UserName
            ? (settings with { Credentials = newLogin }).Create(invocation.Terminal)
            : null;
        client = renewed ?? client;
        if (hasArchive ?? await HasArchiveAsync() ?? InviteCommands.IsManaged(invocation))
            await new ArchiveWait(invocation, client) { Status = seen }.RunAsync("would give the access back");

        Task<bool?> HasArchiveAsync() => SideQuestion.AskAsync(
            async token => (seen = await client.Maintenance.AnyArchiveStatusAsync(new(), token)).Url.Length > 0, invocation.Interrupted);
    }

    /// <param name="loss">What a restore without the change does, such as <c>would bring the client back</c>.</param>
    public async Task RunAsync(string loss)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(invocation.Interrupted);
        limit.CancelAfter(s_limit);
        string? obstacle;
        try
        {
            obstacle = await FindObstacleAsync(limit.Token);
        }
        catch (EtcdClientException failure) when (Status is not null
            && (failure.Is(EtcdError.UserEmpty) || failure.Is(EtcdError.PermissionDenied) || failure.Is(EtcdError.AuthFailed)))
        {
            obstacle = "only root may read its status, and you are not logged in as root any more";
        }
        catch (EtcdClientException failure)
        {
            obstacle = Status is not null || failure.Code is StatusCode.Unavailable or StatusCode.DeadlineExceeded ? failure.Cause : null;
        }
        catch (OperationCanceledException) when (!invocation.Interrupted.IsCancellationRequested)
        {
            obstacle = DoubtIn(Status) ?? $"it took more than {s_limit.TotalSeconds:0} s";
        }
        if (obstacle is not null)
        {
            invocation.End(CommandOutcome.Incomplete(
                $"the cluster has this change, but the archive has not confirmed it: {obstacle}. Until it has it, a restore {loss}; "
                + "see: etcdctl archive status"));
        }
    }

    private static string? DoubtIn(ArchiveStatusResponse? status) =>
        status?.Problems.FirstOrDefault(static problem => !problem.SparesNewest)?.Message;

    private async Task<string?> FindObstacleAsync(CancellationToken cancellationToken)
    {
        if (await client.Maintenance.AnyArchiveStatusAsync(new(), cancellationToken) is not { Url.Length: > 0 } first)
            return Status is null ? null : "a member runs without --archive-url";
        Status = first;
        // Listing alarms writes an entry, which then follows a change that has none of its own, such as one of the CAs.
        await client.Maintenance.AlarmListAsync(cancellationToken);
        ArchiveStatusResponse status = await client.Maintenance.AnyArchiveStatusAsync(new() { Linearizable = true }, cancellationToken);
        ulong index = Math.Max(first.AppliedIndex, status.AppliedIndex);
        IList<Member> members = (await client.Cluster.ListAsync(isSerializable: true, cancellationToken)).Members;
        long began = TimeProvider.System.GetTimestamp();
        // An archive that has a problem may be the wrong one, such as a bare mount point. The change itself may end the problem.
        while (status.RestorableIndex < index || (status.HasSetupIndex && status.SetupIndex < index)
            || (NeedsNewBase && !status.HasBaseWithPresentKeys) || DoubtIn(status) is not null)
        {
            if (!status.Starting && DoubtIn(status) is not null && TimeProvider.System.GetElapsedTime(began) > s_limitWithProblem)
                break;
            await Task.Delay(s_pause, cancellationToken);
            // Only the writer knows of the set-up and the bases. The user's endpoint may be the only way to it.
            string? url = status.WriterId != first.Header.MemberId || client.Endpoints.Count > 1
                ? members.FirstOrDefault(one => one.ID == status.WriterId)?.ClientURLs.FirstOrDefault()
                : null;
            Status = status = await AskWriterAsync(url, cancellationToken)
                ?? await client.Maintenance.AnyArchiveStatusAsync(new(), cancellationToken);
        }
        return DoubtIn(status);
    }

    /// <returns>Null if the writer is out of reach. If it is down, another member takes over.</returns>
    private async Task<ArchiveStatusResponse?> AskWriterAsync(string? url, CancellationToken cancellationToken)
    {
        try
        {
            return url is null ? null : await client.Maintenance.ArchiveStatusAsync(url, cancellationToken);
        }
        catch (EtcdClientException failure) when (failure.Code is StatusCode.Unavailable or StatusCode.DeadlineExceeded)
        {
            return null;
        }
    }
}
