using System.Collections.Concurrent;
using Etcd.Store.Auth;
using Etcd.Store.Lease;
using Etcd.Store.Mvcc;

namespace Etcd.Store.Sharing;

/// <summary>What each user holds of the keys and leases (docs/operate/sharing.md#what-a-user-holds). It changes no result of an entry.
/// Thread-safe.</summary>
public sealed class UserHoldings
{
    private readonly MvccStore _store;
    private readonly AuthStore _auth;
    private volatile ConcurrentDictionary<string, Author> _authors = new(StringComparer.Ordinal);
    private volatile Territories? _territories;
    private volatile Applications? _applications;

    public UserHoldings(MvccStore store, AuthStore auth)
    {
        (_store, _auth) = (store, auth);
        Load();
    }

    private Territories Current => _territories is { } known && ReferenceEquals(known.View, _auth.Current)
        ? known
        : _territories = new Territories(_auth.Current);

    /// <summary>Whether the user has a share, because the cluster has another application.</summary>
    public bool HasNeighbours(string user)
    {
        if (_auth.Current is not { Enabled: true } view || view.HasRole(user, AuthView.Root) || !view.Users.ContainsKey(user))
            return false;
        // An application with the role root shows only by its writes. The user named root is the operator.
        return HasApplicationBesides(user, view)
            || _authors.Any(each => each.Key != AuthView.Root && each.Value.HasWritten && view.HasRole(each.Key, AuthView.Root));
    }

    /// <summary>What the user holds. Its leases are part of the memory.</summary>
    /// <param name="written">Keys that it is about to write. Once one is in a narrower range of another user, all such ranges count.</param>
    public KeySizes Of(string user, params IEnumerable<byte[]> written)
    {
        Territories territories = Current;
        Author author = _authors.GetValueOrDefault(user) ?? new Author();
        author.IsGuest = author.IsGuest || written.Any(key => territories.IsGuestAt(user, key));
        (KeySizes held, bool hasOtherWriters) = (default, false);
        foreach (Territory territory in territories.Of(user))
        {
            held += author.IsGuest ? territory.WholeSizeIn(_store) : territory.SizeIn(_store);
            hasOtherWriters |= territory.HasOtherWriters;
        }
        // The sums are of several moments, so a write between them can make the rest of a range negative.
        held = held is { Keys: >= 0, LiveBytes: >= 0, HistoryBytes: >= 0, MemoryBytes: >= 0 } ? held : default;
        held = hasOtherWriters ? author.PartOf(held) : held;
        return held with { MemoryBytes = held.MemoryBytes + (author.Leases * Lessor.LeaseBytes) };
    }

    /// <summary>The first key of the user's range that takes most; null if it may write nothing.</summary>
    public byte[]? LargestRangeOf(string user) => Current.Of(user).MaxBy(territory => territory.SizeIn(_store).Bytes)?.Key;

    /// <summary>Forgets what compactions have removed, and the users that are gone. Its owner calls it regularly.</summary>
    public void Settle()
    {
        if (_authors.IsEmpty)
            return;
        Territories territories = Current;
        foreach ((string user, Author author) in _authors)
        {
            IReadOnlyList<Territory> own = territories.Of(user);
            if (!_auth.Current.Users.ContainsKey(user))
                _authors.TryRemove(user, out _);
            else if (own.Any(static territory => territory.HasOtherWriters))
                author.LowerTo(() => own.Aggregate(default(KeySizes), (sum, one) => sum + one.WholeSizeIn(_store)));
        }
    }

    public Author AuthorOf(string user) => _authors.GetOrAdd(user, static _ => new Author());

    /// <summary>After a database was opened: each user may have written all that is in its territories.</summary>
    internal void Load()
    {
        ConcurrentDictionary<string, Author> authors = new(StringComparer.Ordinal);
        Territories territories = Current;
        foreach (string user in territories.Writers)
        {
            Author author = authors[user] = new Author();
            foreach (Territory territory in territories.Of(user))
                author.Add(territory.SizeIn(_store));
        }
        _authors = authors;
    }

    /// <summary>Whether another user may read or write some key. Each write asks, so a change must not make it read all users.</summary>
    private bool HasApplicationBesides(string user, AuthView view)
    {
        if (_applications is not { } known || !ReferenceEquals(known.View, view))
        {
            IEnumerable<string> candidates = (_applications?.FirstTwo ?? []).Concat(view.Users.Keys);
            _applications = known = new Applications(view, [.. candidates.Where(IsApplication).Distinct(StringComparer.Ordinal).Take(2)]);
        }
        return known.FirstTwo is [_, _] || (known.FirstTwo is [var only] && only != user);

        bool IsApplication(string name) => !view.HasRole(name, AuthView.Root) && new Identity(name, view.Revision) is var identity
            && !(view.RangesOf(identity, write: true).IsEmpty && view.RangesOf(identity, write: false).IsEmpty);
    }

    private sealed record Applications(AuthView View, string[] FirstTwo);
}
