using Etcd.Cli;
using Etcd.Client;
using Etcd.Protocol.Encrypting;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcdctl.Cli;

namespace Etcdctl.Commands.Encryption;

/// <summary>Reaches every member: at its client URLs, or else at an endpoint that was given.</summary>
internal sealed class ClusterEncryption(Invocation invocation, EtcdClient client)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200), s_archiveLimit = TimeSpan.FromSeconds(15);

    /// <returns>Sorted by name.</returns>
    public async Task<MemberEncryption[]> AskAllAsync()
    {
        MemberListResponse list = await client.Cluster.ListAsync(isSerializable: true, invocation.Interrupted);
        return await Task.WhenAll(list.Members.OrderBy(static member => member.Name, StringComparer.Ordinal).Select(FindAsync));
    }

    public async Task<MemberEncryption> WaitAsync(MemberEncryption member)
    {
        using var progress = new ProgressLine(invocation.Terminal, TimeProvider.System);
        while (member.State == EncryptionState.Rewriting)
        {
            string summary = member.Summary;
            progress.Show(() => summary);
            await Task.Delay(s_interval, invocation.Interrupted);
            member = await AskAsync(member);
        }
        return member;
    }

    /// <summary>A member that has just started has not read its archive yet.</summary>
    public async Task<MemberEncryption> WaitForArchiveAsync(MemberEncryption member)
    {
        long began = TimeProvider.System.GetTimestamp();
        while (member is { State: EncryptionState.Done, Status.ArchiveIsUnread: true }
            && TimeProvider.System.GetElapsedTime(began) < s_archiveLimit)
        {
            await Task.Delay(s_interval, invocation.Interrupted);
            member = await AskAsync(member);
        }
        return member;
    }

    /// <exception cref="EtcdClientException">The member keeps its key, or did not respond.</exception>
    public async Task<MemberEncryption> RotateAsync(MemberEncryption member) =>
        With(member, await client.Maintenance.RotateEncryptionKeyAsync(member.Endpoint, invocation.Interrupted));

    /// <summary>Behind a proxy or a load balancer another member may respond, and its state says nothing of this one.</summary>
    private static MemberEncryption With(MemberEncryption member, EncryptionStatusResponse status) => status.Header.MemberId == member.Id
        ? member with { Status = status, Failure = null }
        : member with { Status = null, Failure = $"{member.Endpoint} leads to another member" };

    private async Task<MemberEncryption> FindAsync(Member member)
    {
        var result = new MemberEncryption(
            member.ID, member.Name.Length > 0 ? member.Name : $"{member.ID:x}", "", Status: null, "it has not started yet");
        foreach (string url in member.ClientURLs)
        {
            result = await AskAsync(result with { Endpoint = url });
            if (result.Failure is null)
                return result;
        }
        foreach (string endpoint in invocation.Settings!.Endpoints.Where(given => !member.ClientURLs.Any(url => IsSame(url, given))))
        {
            if (await AskAsync(result with { Endpoint = endpoint }) is { Status: not null } reached)
                return reached;
        }
        return result;
    }

    private static bool IsSame(string url, string endpoint) => url == endpoint || url.EndsWith($"//{endpoint}", StringComparison.Ordinal);

    private async Task<MemberEncryption> AskAsync(MemberEncryption member)
    {
        try
        {
            return With(member, await client.Maintenance.EncryptionStatusAsync(member.Endpoint, invocation.Interrupted));
        }
        // A caller who is not root is told so once.
        catch (EtcdClientException failure) when (failure.Code is not (StatusCode.PermissionDenied or StatusCode.InvalidArgument))
        {
            return member with { Status = null, Failure = failure.Code == StatusCode.Unimplemented ? null : failure.Message };
        }
    }
}
