using Etcd.Foundation.Logging;
using Etcd.Store.Membership;

namespace Etcd.Server.Peers;

/// <summary>The one way of asking other members: at one peer URL after the other, with a time limit for each.</summary>
internal sealed class PeerQuestions(IPeerCalls calls, TimeProvider clock, Logger log)
{
    /// <summary>For a question that a member responds to from memory.</summary>
    public static readonly TimeSpan QuickLimit = TimeSpan.FromSeconds(1);

    /// <summary>Asks at one URL.</summary>
    /// <exception cref="PeerCallException">No usable response within the limit.</exception>
    public async Task<T> AskAtAsync<T>(
        string url, TimeSpan limit, Func<IPeerCalls, string, CancellationToken, Task<T>> ask, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(limit, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            return await ask(calls, url, either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new PeerCallException($"no answer within {limit.TotalSeconds} s");
        }
    }

    /// <param name="subject">What is asked for, for the log.</param>
    /// <returns>Null if the member responds at none of its URLs.</returns>
    public Task<T?> AskAsync<T>(
        string subject, ulong memberId, IReadOnlyList<string> urls, TimeSpan limit,
        Func<IPeerCalls, string, CancellationToken, Task<T>> ask, CancellationToken cancellationToken)
        where T : class
    {
        return AskAsync(urls, limit, ask, Report, cancellationToken);

        void Report(string url, PeerCallException failure) =>
            log.Debug("failed to get " + subject, LogField.Hex("remote-member-id", memberId), ("address", url), LogField.Error(failure));
    }

    /// <param name="failed">Told of each URL that fails.</param>
    /// <returns>Null if the member responds at none of its URLs.</returns>
    public async Task<T?> AskAsync<T>(
        IReadOnlyList<string> urls, TimeSpan limit, Func<IPeerCalls, string, CancellationToken, Task<T>> ask,
        Action<string, PeerCallException> failed, CancellationToken cancellationToken)
        where T : class
    {
        foreach (string url in urls)
        {
            try
            {
                return await AskAtAsync(url, limit, ask, cancellationToken);
            }
            catch (PeerCallException failure)
            {
                failed(url, failure);
            }
        }
        return null;
    }

    /// <returns>Null if the member does not respond.</returns>
    public Task<PeerVersions?> VersionsAsync(StoredMember member, CancellationToken cancellationToken) => AskAsync(
        "version", member.Id, member.PeerUrls, QuickLimit, static (calls, url, token) => calls.VersionAsync(url, token), cancellationToken);

    /// <summary>Asks a member for its member list, which may be that of another cluster.</summary>
    /// <returns>Null if the member responds at none of its URLs.</returns>
    public Task<PeerMembers?> MembersAsync(
        ulong memberId, IReadOnlyList<string> urls, TimeSpan limit, CancellationToken cancellationToken) =>
        AskAsync("the member list", memberId, urls, limit, static (calls, url, token) => calls.MembersAsync(url, token), cancellationToken);

    /// <summary>Asks all other members at once which version they run.</summary>
    public async Task<SurveyResult> SurveyAsync(ulong ownId, ClusterView cluster, CancellationToken cancellationToken)
    {
        return new SurveyResult(await Task.WhenAll(cluster.Members.Select(VersionOfAsync)));

        async Task<ClusterVersion?> VersionOfAsync(StoredMember member) =>
            member.Id == ownId ? MemberOptions.OwnVersion : (await VersionsAsync(member, cancellationToken))?.MinorVersion;
    }
}
