using System.Runtime.CompilerServices;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client;

/// <summary>Elects one leader among sessions. Compatible with etcd's own election recipe and Election service.</summary>
internal sealed class Election(EtcdClient client, string name)
{
    private static readonly TimeSpan s_pauseAfterGap = TimeSpan.FromMilliseconds(100);

    private readonly string _prefix = name + "/";
    private Session? _session;

    /// <summary>The key of this candidate; empty if it has not entered the election.</summary>
    public ByteString Key { get; private set; } = ByteString.Empty;

    /// <summary>Create revision of <see cref="Key"/>. It grows with each leader, so it works as a fencing token.</summary>
    public long Revision { get; private set; }

    /// <summary>Header of the last response that changed the state of this object.</summary>
    public ResponseHeader? Header { get; private set; }

    /// <summary>Waits to become leader.</summary>
    /// <exception cref="OperationCanceledException">Cancelled. The candidate has left the election.</exception>
    /// <exception cref="SessionExpiredException">The session's lease ended while waiting.</exception>
    public async Task CampaignAsync(Session session, ByteString value, CancellationToken cancellationToken = default)
    {
        QueueKey place = await session.WhileAliveAsync(
            ended => QueueKey.EnterAsync(session, _prefix, value, isQueued: !Key.IsEmpty, ended), cancellationToken).ConfigureAwait(false)
            ?? throw new SessionExpiredException();
        _session = session;
        Key = place.Key;
        Revision = place.Revision;
        try
        {
            // The key may exist from an earlier call, with another value.
            if (place.OldValue is not null && place.OldValue != value)
                await ProclaimAsync(value, cancellationToken).ConfigureAwait(false);
            Header = await session.WhileAliveAsync(
                ended => place.WaitForOlderAsync(session, _prefix, ended), cancellationToken).ConfigureAwait(false)
                ?? throw new SessionExpiredException();
            place.Hold(session, _prefix, Header.Revision);
        }
        catch
        {
            Key = ByteString.Empty;
            _session = null;
            await place.LeaveAsync(session).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Changes the leader's value without a new election.</summary>
    /// <exception cref="EtcdClientException"><see cref="EtcdError.ElectionNotLeader"/>, also when the session's lease ends before an
    /// answer.</exception>
    public async Task ProclaimAsync(ByteString value, CancellationToken cancellationToken = default)
    {
        if (_session is not { } session)
            throw new EtcdClientException(EtcdError.ElectionNotLeader);
        TxnResponse? response = await session.WhileAliveAsync(ended => client.Kv.Txn()
            .If(IsLeader())
            .Then(Operation.Put(Key, value, session.LeaseId))
            .CommitAsync(ended), cancellationToken).ConfigureAwait(false);
        if (response is not { Succeeded: true })
        {
            Key = ByteString.Empty;
            throw new EtcdClientException(EtcdError.ElectionNotLeader);
        }
        Header = response.Header;
    }

    /// <summary>Gives up the leadership, or leaves the election. Waits no longer than the session's lease lasts, because the leadership ends with the
    /// lease.</summary>
    public async Task ResignAsync(CancellationToken cancellationToken = default)
    {
        if (_session is not { } session)
            return;
        TxnResponse? response = await session.WhileAliveAsync(
            ended => QueueKey.DeleteAsync(session, Key, Revision).WaitAsync(ended), cancellationToken).ConfigureAwait(false);
        Header = response?.Header ?? Header;
        Key = ByteString.Empty;
        _session = null;
    }

    /// <summary>The current leader, then each new leader and each new value, until cancelled.</summary>
    /// <remarks>After a restore, or a compaction of changes that it has not seen, it begins again with the current leader.</remarks>
    public async IAsyncEnumerable<RangeResponse> ObserveAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        while (true)
        {
            IAsyncEnumerator<RangeResponse> leaders = FollowAsync(cancellationToken).GetAsyncEnumerator(cancellationToken);
            await using var closing = leaders.ConfigureAwait(false);
            while (await TryMoveNextAsync(leaders).ConfigureAwait(false))
                yield return leaders.Current;
            await Task.Delay(s_pauseAfterGap, cancellationToken).ConfigureAwait(false);
        }
    }

    private static async Task<bool> TryMoveNextAsync(IAsyncEnumerator<RangeResponse> leaders)
    {
        try
        {
            return await leaders.MoveNextAsync().ConfigureAwait(false);
        }
        catch (EtcdClientException problem)
            when (WatchOrigin.IsOtherHistory(problem) || problem is WatchCanceledException { CompactRevision: > 0 })
        {
            return false;
        }
    }

    private async IAsyncEnumerable<RangeResponse> FollowAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (true)
        {
            RangeResponse leader = await FirstAsync(cancellationToken).ConfigureAwait(false);
            KeyValue pair;
            long known = leader.Header.Revision; // The revision of the leader's key may have been compacted.
            if (leader.Kvs.Count == 0)
            {
                (ResponseHeader header, pair) = await FirstPutAsync(leader.Header.Revision, cancellationToken).ConfigureAwait(false);
                leader = new RangeResponse { Header = header, Kvs = { pair } };
                known = pair.ModRevision;
            }
            pair = leader.Kvs[0];
            yield return leader;

            var options = new WatchOptions { StartRevision = known + 1 };
            Watcher watcher = client.Watch.OpenShared(KeyRange.One(pair.Key), options);
            await using var closing = watcher.ConfigureAwait(false);
            bool isGone = false;
            while (!isGone)
            {
                WatchResponse response = await watcher.NextAsync(cancellationToken).ConfigureAwait(false);
                foreach (Event change in response.Events)
                {
                    isGone = change.Type == Event.Types.EventType.Delete;
                    if (isGone)
                        break;
                    yield return new RangeResponse { Header = response.Header, Kvs = { change.Kv } };
                }
            }
        }
    }

    private Compare IsLeader() => Condition.CreateRevision(Key, Compare.Types.CompareResult.Equal, Revision);

    private Task<RangeResponse> FirstAsync(CancellationToken cancellationToken) =>
        client.Kv.RangeAsync(QueueKey.OldestRequest(_prefix), cancellationToken);

    private async Task<(ResponseHeader Header, KeyValue Pair)> FirstPutAsync(long revision, CancellationToken cancellationToken)
    {
        var options = new WatchOptions { StartRevision = revision + 1, NoDelete = true };
        Watcher watcher = client.Watch.OpenShared(KeyRange.Prefix(_prefix), options);
        await using var closing = watcher.ConfigureAwait(false);
        while (true)
        {
            WatchResponse response = await watcher.NextAsync(cancellationToken).ConfigureAwait(false);
            if (response.Events.Count > 0)
                return (response.Header, response.Events[0].Kv);
        }
    }
}
