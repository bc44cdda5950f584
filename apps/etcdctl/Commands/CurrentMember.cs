using Etcd.Cli;
using Etcd.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcdctl.Cli;
using Etcdctl.Globals;
using Google.Protobuf;

namespace Etcdctl.Commands;

/// <summary>Finds an endpoint that has every acknowledged write. A linearizable read proves that for the member that serves it, on every
/// release of etcd.</summary>
internal sealed class CurrentMember(Invocation invocation, ClientSettings settings)
{
    /// <summary>How long an endpoint may be silent before the next one is asked too.</summary>
    private static readonly TimeSpan s_headStart = TimeSpan.FromSeconds(1);

    /// <summary>What an endpoint has shown, from the best to the worst.</summary>
    public enum State
    {
        Current,

        /// <summary>Current too, but its snapshot has no v2 keys, and another endpoint's may have.</summary>
        CurrentWithoutV2,

        /// <summary>Its cluster is fenced or has a CORRUPT alarm, so the data is worth a rescue and is not a backup.</summary>
        Suspect,

        /// <summary>It responds, and has not reached a quorum.</summary>
        Unconfirmed,

        /// <summary>It cannot be reached, or rejects the caller.</summary>
        Unusable,
    }

    /// <returns>The first endpoint that is current, or else the best one with the problems of all. The caller disposes of it.</returns>
    public async Task<Finding> FindAsync()
    {
        using var search = CancellationTokenSource.CreateLinkedTokenSource(invocation.Interrupted);
        List<Task<Finding>> probes = [];
        foreach (string endpoint in settings.Endpoints.TakeWhile(_ => !search.IsCancellationRequested))
        {
            probes.Add(ProbeAsync(endpoint, search));
            await Task.WhenAny(probes[^1], Task.Delay(s_headStart, search.Token));
        }
        Finding[] all = await Task.WhenAll(probes);
        invocation.Interrupted.ThrowIfCancellationRequested();
        Finding best = all.MinBy(static each => each.State) ?? throw Invocation.BadArguments("--endpoints is empty");
        foreach (Finding other in all.Where(each => !ReferenceEquals(each, best)))
            other.Dispose();
        return best with { Problem = string.Join("; ", all.Select(static each => each.Problem)) };
    }

    /// <param name="search">Is cancelled by the first endpoint that is current.</param>
    private async Task<Finding> ProbeAsync(string endpoint, CancellationTokenSource search)
    {
        var found = new Finding(endpoint, State.Unusable);
        try
        {
            ClientSettings ofOne = settings with { Endpoints = [endpoint] };
            found = found with { Client = await ofOne.ConnectAsync(invocation.Terminal, search.Token) };
            await ConfirmAsync(found.Client, endpoint, search.Token);
            if (settings.Endpoints.Count > 1 && await LeavesV2KeysOutAsync(found.Client, endpoint, search.Token))
                return found with { State = State.CurrentWithoutV2 };
            await search.CancelAsync();
            return found with { State = State.Current };
        }
        catch (EtcdClientException failure)
        {
            State state = failure.Is(EtcdError.Fenced) || failure.Is(EtcdError.Corrupt) ? State.Suspect
                : failure.Fault is not null
                    || failure.Code is StatusCode.PermissionDenied or StatusCode.Unauthenticated or StatusCode.InvalidArgument
                    ? State.Unusable
                : State.Unconfirmed;
            return found with { State = state, Problem = Failure.Describe(failure) };
        }
        catch (ExitException failure) when (settings.Endpoints.Count > 1)
        {
            return found with { Problem = failure.Message };
        }
        catch (OperationCanceledException)
        {
            return found with { State = State.Unconfirmed, Problem = $"{endpoint} has not reached a quorum in time" };
        }
    }

    private async Task ConfirmAsync(EtcdClient client, string endpoint, CancellationToken cancellationToken)
    {
        var request = new RangeRequest { Key = ByteString.CopyFromUtf8("health"), CountOnly = true };
        // This read waits for a server that is starting, which may take longer than a quorum may.
        await client.Kv.RangeAsync(new RangeRequest(request) { Serializable = true }, cancellationToken);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(invocation.Globals.Duration("command-timeout"));
        try
        {
            await client.Kv.RangeAsync(request, limit.Token);
        }
        catch (EtcdClientException failure) when (failure.Is(EtcdError.NotSupportedForLearner))
        {
            if (!await new Standby(invocation, settings).IsHealthyAsync(endpoint))
                throw;
        }
    }

    /// <summary>Go's etcd has v2 keys up to release 3.5.</summary>
    private static async Task<bool> LeavesV2KeysOutAsync(EtcdClient client, string endpoint, CancellationToken cancellationToken) =>
        await SideQuestion.AskAsync(
            async token => Version.TryParse((await client.Maintenance.StatusAsync(endpoint, token)).Version, out Version? release)
                && release < new Version(3, 6),
            cancellationToken) == true;

    public sealed record Finding(string Endpoint, State State) : IDisposable
    {
        /// <summary>Its connection is the one that was checked, which matters behind a load balancer. Null if the login failed.</summary>
        public EtcdClient? Client { get; init; }

        public string Problem { get; init; } = "";

        public void Dispose() => Client?.Dispose();
    }
}
