using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.Server.Boot;

namespace Etcd.Hosting.Discovery;

/// <summary>Forms a new cluster through a registry (docs/formats/peer.md#discovery-registry): the first members to enter it, as many as its
/// size says, are the cluster; each waits until all are there.</summary>
internal sealed class RegistryDiscovery(IRegistry registry, TimeProvider clock, Logger log) : IClusterDiscovery
{
    private const int LongestBackoffPower = 8;
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private int _failures;

    public async Task<string> JoinAsync(ulong memberId, string self, CancellationToken cancellationToken)
    {
        string id = memberId.ToString("x");
        try
        {
            await EnterAsync(id, self, Check(await InsistAsync(registry.ReadAsync, cancellationToken), id), cancellationToken);
            return Print(await GatherAsync(id, cancellationToken));
        }
        catch (RegistryRefusal refusal)
        {
            throw Refused("join", refusal);
        }
    }

    /// <summary>All members, for a proxy.</summary>
    /// <exception cref="BootException">As <see cref="JoinAsync"/>.</exception>
    public async Task<string> ReadClusterAsync(CancellationToken cancellationToken)
    {
        try
        {
            return Print(await GatherAsync(ownId: null, cancellationToken));
        }
        catch (RegistryRefusal refusal)
        {
            throw Refused("read", refusal);
        }
    }

    /// <param name="before">The registry before the first try.</param>
    private async Task EnterAsync(string id, string self, RegistryView before, CancellationToken cancellationToken)
    {
        int failuresBefore = _failures;
        if (await InsistAsync(token => registry.TryEnterAsync(id, self, token), cancellationToken))
            return;
        // An answer that got lost may have been a yes. An entry that was there before was made by an earlier run, whose log is lost.
        if (_failures > failuresBefore && !before.Members.Any(entry => entry.MemberId == id))
            return;
        throw new RegistryRefusal(
            "discovery: found duplicate id",
            "a member with these peer URLs has entered this token before: if it lost its data directory, put that back; else start all members again with a new token");
    }

    private async Task<RegistryView> GatherAsync(string? ownId, CancellationToken cancellationToken)
    {
        int seen = 0;
        while (true)
        {
            RegistryView view = await InsistAsync(registry.ReadAsync, cancellationToken);
            if (ownId is not null)
                _ = Check(view, ownId);
            foreach (RegistryEntry entry in view.Members.Skip(seen))
                log.Info(entry.MemberId == ownId ? "found self from discovery server" : "found peer from discovery server", ("discovery-url", registry.Name), ("peer", entry.MemberId));
            int missing = view.Size - view.Members.Count;
            if (missing <= 0)
            {
                log.Info("found all needed peers from discovery server", ("discovery-url", registry.Name), ("found-peers", view.Size));
                return view;
            }
            if (view.Members.Count != seen)
                log.Info("found peers from discovery server; waiting for more", ("discovery-url", registry.Name), ("found-peers", view.Members.Count), ("needed-peers", missing));
            else
                await Task.Delay(s_pause, clock, cancellationToken); // Woken for nothing: not too often.
            seen = view.Members.Count;
            await InsistAsync(token => registry.WaitForChangeAsync(view, token), cancellationToken);
        }
    }

    /// <summary>Members beyond the size do not belong to the cluster.</summary>
    private static RegistryView Check(RegistryView view, string ownId) =>
        view.Members.Count >= view.Size && !view.Members.Take(view.Size).Any(entry => entry.MemberId == ownId) ? throw new ClusterFullException() : view;

    private static string Print(RegistryView view)
    {
        string[] members = [.. view.Members.Take(view.Size).Select(static entry => entry.Member)];
        if (members.FirstOrDefault(static member => !IsMember(member)) is { } wrong)
            throw new RegistryRefusal("discovery: invalid URL", $"the token has an entry \"{wrong}\" that no member wrote; start all members again with a new token");
        // Two members of one name would be taken for one with two addresses.
        if (members.DistinctBy(static member => member[..member.IndexOf('=', StringComparison.Ordinal)]).Count() != members.Length)
            throw new RegistryRefusal("discovery: found duplicate name", "give every member a --name of its own, and start all of them again with a new token");
        return string.Join(',', members);
    }

    private static bool IsMember(string text) => text.Split(',').All(static part =>
        part.IndexOf('=', StringComparison.Ordinal) is > 0 and var equals && EndpointUrls.TryParse(part[(equals + 1)..], out IReadOnlyList<Uri> urls) is null && urls.Count == 1);

    private Task InsistAsync(Func<CancellationToken, Task> ask, CancellationToken cancellationToken) =>
        InsistAsync(
            async token =>
            {
                await ask(token);
                return true;
            },
            cancellationToken);

    /// <summary>A service that is down comes back: asks again after 2, 4, 8, … 256 s, for ever.</summary>
    private async Task<T> InsistAsync<T>(Func<CancellationToken, Task<T>> ask, CancellationToken cancellationToken)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await ask(cancellationToken);
            }
            catch (RegistryUnreachableException exception)
            {
                _failures++;
                TimeSpan pause = TimeSpan.FromSeconds(1 << Math.Min(attempt, LongestBackoffPower));
                log.Warn("failed to get from discovery server", ("discovery-url", registry.Name), LogField.Error(exception));
                log.Info("retry connecting to discovery service", ("url", registry.Name), ("backoff", pause));
                await Task.Delay(pause, clock, cancellationToken);
            }
        }
    }

    private static BootException Refused(string what, RegistryRefusal refusal) => new($"failed to {what} discovery cluster ({refusal.Message})", refusal.Fix, cause: refusal);
}
