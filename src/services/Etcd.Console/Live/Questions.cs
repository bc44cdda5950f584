using Etcd.Doctor.Facts;

namespace Etcd.Console.Live;

/// <summary>Asks all other members the same thing again and again. One that is slow keeps nobody waiting: its last answer counts meanwhile.</summary>
/// <param name="ask">Must end by itself.</param>
/// <param name="wait">For answers of this round.</param>
internal sealed class Questions<T>(Func<MemberFacts, CancellationToken, Task<T>> ask, TimeSpan wait, TimeProvider clock)
    where T : class?
{
    // A first question needs a connection, too; a page still gets its first picture within a second.
    private static readonly TimeSpan s_firstWait = TimeSpan.FromMilliseconds(700);

    private readonly Dictionary<ulong, (Task<T> Asked, T? Last)> _members = [];

    /// <returns>The latest answer of each member; null if it has given none yet.</returns>
    public async Task<IReadOnlyDictionary<ulong, T?>> AskAsync(IReadOnlyCollection<MemberFacts> members, CancellationToken cancellationToken)
    {
        foreach (ulong gone in _members.Keys.Except(members.Select(static member => member.Id)).ToArray())
            _members.Remove(gone);
        bool isFirst = false;
        foreach (MemberFacts member in members)
        {
            if (!_members.TryGetValue(member.Id, out var known))
                (isFirst, known) = (true, (Task.FromResult<T>(null!), null));
            if (known.Asked.IsCompleted)
                _members[member.Id] = (ask(member, cancellationToken), known.Asked.IsCompletedSuccessfully ? known.Asked.Result : known.Last);
        }
        Task all = Task.WhenAll(_members.Values.Select(static member => member.Asked));
        await all.WaitAsync(isFirst ? s_firstWait : wait, clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        return _members.ToDictionary(static member => member.Key, static member => member.Value.Asked.IsCompletedSuccessfully ? member.Value.Asked.Result : member.Value.Last);
    }
}
