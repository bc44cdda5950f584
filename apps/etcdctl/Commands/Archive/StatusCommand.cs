using Etcd.Cli;
using Etcd.Client;
using Etcd.Protocol.Archiving;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Restoring;
using Etcdctl.Cli;

namespace Etcdctl.Commands.Archive;

/// <summary><c>archive status</c>: what the members know of their archive.</summary>
internal static class StatusCommand
{
    public static Command Create() => new()
    {
        Use = "status",
        Short = "Shows which moments can be restored, and whether archiving works",
        Long = """
            Prints the newest and the oldest moment that can be restored, gaps, the last proof, and each problem with
            its fix. It asks every member.

            Exit code 0: healthy; 1: the archive has a problem or no base yet, or there is none.
            --write-out=json is for programs.
            """,
        Run = static run => RunAsync((Invocation)run),
        CheckArguments = static arguments => arguments.Count == 0 ? null : "archive status command accepts no arguments",
    };

    private static async Task RunAsync(Invocation invocation)
    {
        invocation.RequireSimpleOrJson();
        EtcdClient client = await invocation.ConnectAsync();
        Reply[] replies = await AskAsync(invocation, client, invocation.Settings!.Endpoints);
        if (replies.Any(static reply => reply.Failure is null))
            replies = [.. replies, .. await AskAsync(invocation, client, await OtherEndpointsAsync(invocation, client, replies))];

        ArchiveStatusResponse[] statuses = [.. replies.Select(static reply => reply.Status).OfType<ArchiveStatusResponse>()
            .DistinctBy(static status => status.Header.MemberId)];
        if (statuses.All(static status => status.Url.Length == 0))
            throw NoArchive(replies);
        var report = new StatusReport(statuses)
        {
            Silent = [.. replies.Where(static reply => reply.Failure is not null).Select(static reply => reply.Endpoint)],
        };
        invocation.Report(() => report.ToText(new LocalTime(invocation.Terminal)), report.ToJson);
        if (!report.IsHealthy)
            invocation.End(CommandOutcome.Failed());
    }

    private static Task<Reply[]> AskAsync(Invocation invocation, EtcdClient client, IEnumerable<string> endpoints) =>
        Task.WhenAll(endpoints.Select(async endpoint =>
        {
            try
            {
                return new Reply(endpoint, await client.Maintenance.ArchiveStatusAsync(endpoint, invocation.Interrupted), null);
            }
            catch (EtcdClientException failure)
            {
                return new Reply(endpoint, null, failure.Code == StatusCode.Unimplemented ? null : failure);
            }
        }));

    private static async Task<string[]> OtherEndpointsAsync(Invocation invocation, EtcdClient client, Reply[] asked)
    {
        try
        {
            MemberListResponse list = await client.Cluster.ListAsync(isSerializable: true, invocation.Interrupted);
            return [.. list.Members.Where(member => !asked.Any(reply => reply.Status?.Header.MemberId == member.ID))
                .SelectMany(static member => member.ClientURLs.Take(1))
                .Where(url => !asked.Any(reply => url == reply.Endpoint || url.EndsWith($"//{reply.Endpoint}", StringComparison.Ordinal)))];
        }
        catch (EtcdClientException)
        {
            return []; // A learner has no list, and its own status is still worth showing.
        }
    }

    /// <summary>A member that could not be asked may be the one that archives, so its failure comes first.</summary>
    private static Exception NoArchive(Reply[] replies)
    {
        if (replies.Select(static reply => reply.Failure).FirstOrDefault(static failure => failure is not null) is { } first)
            return first;
        IEnumerable<string> reasons = replies.Select(static reply => reply.Status is null
            ? $"{reply.Endpoint} is Go's etcd, which cannot archive"
            : $"{reply.Endpoint} runs without --archive-url");
        return new ExitException(
            ExitCode.Error,
            $"no member archives: {string.Join("; ", reasons)}. "
            + "Start the members with --archive-url=file:///absolute/path, s3://bucket/prefix, azblob://container/prefix "
            + "or gs://bucket/prefix, or use `etcdctl snapshot save FILE`");
    }

    /// <summary>Without status and failure, the member does not know the call.</summary>
    private sealed record Reply(string Endpoint, ArchiveStatusResponse? Status, EtcdClientException? Failure);
}
