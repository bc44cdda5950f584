using System.Collections.Concurrent;
using Etcd.Foundation.Memory;
using Etcd.Foundation.Sharing;
using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Store.Auth;

namespace Etcd.Api.Sharing;

/// <summary>Counts each connection for its user, and rejects those beyond the user's share. Thread-safe.</summary>
public sealed class UserSessions
{
    /// <summary>So many rejected connections of a user stay open, so that their clients learn the cause.</summary>
    private const int ToldConnections = 4;

    private readonly ConcurrentDictionary<string, Entry> _users = new();
    private readonly IMember _member;
    private readonly Rejections _rejections;

    internal UserSessions(IMember member, Rejections rejections) => (_member, _rejections) = (member, rejections);

    /// <summary>Null if the member's connections take no file descriptors.</summary>
    public DescriptorBudget? Descriptors { get; set; }

    /// <summary>More than half of the possible connections are open.</summary>
    internal bool HasFewDescriptors => DescriptorRoom.Free < Descriptors?.MostConnections(ConnectionLimit.ReservedFromClients) / 2;

    private Room DescriptorRoom =>
        new(Descriptors?.FreeConnections(ConnectionLimit.ReservedFromClients) ?? long.MaxValue, Margin: ConnectionLimit.ReservedFromClients);

    /// <summary>Counts a new connection for the user in its certificate, because a leaked one may never make a call.</summary>
    public void Connected(ClientConnection connection)
    {
        AuthView view = _member.Auth.Current;
        connection.Sessions.ExpectsUser = view.Enabled;
        if (connection.CertificateNamesUser && view.Enabled && view.Users.ContainsKey(connection.CommonName))
            Admit(connection.Sessions, connection.CommonName);
    }

    /// <summary>Counts a connection for the user of one of its calls.</summary>
    /// <returns>Null unless the connection is beyond that user's share.</returns>
    internal EtcdError? Claim(ClientConnection connection, string user)
    {
        ConnectionSessions sessions = connection.Sessions;
        if (sessions.CountsForNobody || (sessions is { HasCaller: true, IsAdmitted: true } && sessions.Account?.User == user))
            return null;
        if (sessions.HasCaller && sessions.Account is { } first && first.User != user)
        {
            sessions.MoveTo(null);
            return null;
        }
        if (!_member.Auth.Current.Users.ContainsKey(user))
            return null;
        sessions.HasCaller = true;
        return Admit(sessions, user) is { } excess ? Rejections.ErrorOf(excess) : null;
    }

    internal SessionAccount AccountOf(string user) => EntryOf(user).Account;

    /// <summary>What each user holds who has a share. Watches reach it first.</summary>
    internal IEnumerable<ShareUse> Measure() => _users.Values.Select(static entry => entry.Account)
        .Where(account => !account.IsEmpty && HasNeighbours(account.User))
        .SelectMany(account => new[] { account.UseOfMemory(SessionKind.Bulk), account.UseOfConnections(DescriptorRoom) });

    private ShareUse? Admit(ConnectionSessions sessions, string user)
    {
        (SessionAccount account, ConcurrentQueue<ConnectionSessions> told) = EntryOf(user);
        bool isNew = sessions.Account != account;
        if (isNew)
            sessions.MoveTo(account);
        ShareUse? excess = sessions.IsAdmitted ? null
            : account.Reject(account.UseOfMemory(SessionKind.Connection), more: 0)
                ?? account.Reject(account.UseOfConnections(DescriptorRoom), more: 0);
        sessions.IsAdmitted = excess is null;
        if (excess is not null && isNew)
            told.Enqueue(sessions);
        while (told.Count > ToldConnections && told.TryDequeue(out ConnectionSessions? oldest))
        {
            if (!oldest.IsAdmitted && oldest.Account == account)
                oldest.Close();
        }
        return excess;
    }

    private Entry EntryOf(string user)
    {
        if (_users.TryGetValue(user, out Entry? known))
            return known;
        if (_users.Count > 2 * _member.Auth.Current.Users.Count)
        {
            foreach (string gone in _users.Keys.Where(name => !_member.Auth.Current.Users.ContainsKey(name)))
                _users.TryRemove(gone, out _);
        }
        return _users.GetOrAdd(user, new Entry(new SessionAccount(user, _member.Memory, () => HasNeighbours(user), _rejections.Count), []));
    }

    private bool HasNeighbours(string user) => _member.Holdings?.HasNeighbours(user) ?? false;

    private sealed record Entry(SessionAccount Account, ConcurrentQueue<ConnectionSessions> Told);
}
