using System.Net;
using System.Net.Sockets;
using Etcd.Foundation.Files;

namespace Etcd.Benchmarks.Load.Floor;

/// <summary>A member that only passes the messages of Raft's normal case, and syncs a log. Member 0 leads. All that arrives in one turn of
/// its thread is one batch.</summary>
internal sealed class FloorMember(FloorRow row, bool leads, FloorLink[] peers, FloorLink[] watchers, IFile log)
{
    private const int LogBytes = 16 << 20;

    private static readonly byte[] s_zeros = new byte[1 << 20];

    private readonly Queue<FloorLink> _waiting = [];

    /// <summary>The follower that has proposed each uncommitted entry; null for the leader.</summary>
    private readonly Queue<FloorLink?> _proposers = [];
    private readonly long[] _acknowledged = new long[2];
    private long _committed, _logged;
    private int _newRequests, _newEntries;

    /// <summary>Prints its port, accepts its peers, clients and watchers in that order, and serves until one of them leaves.</summary>
    public static void Run(FloorRow row, int number, int leaderPort, string folder)
    {
        using IFile log = RealFileSystem.Instance.OpenFile($"{folder}/{number}", FileOpenMode.CreateNew, FilePermissions.Private);
        // Page by page, so that a small write later makes only one page dirty.
        for (int offset = 0; offset < LogBytes + s_zeros.Length; offset += Environment.SystemPageSize)
            log.Write(offset, s_zeros.AsSpan(0, Environment.SystemPageSize));
        log.SyncData();
        using var listener = new TcpListener(IPAddress.Loopback, 0) { Server = { NoDelay = true } };
        listener.Start();
        FloorLink? leader = number == 0 ? null : FloorLoad.Connect(leaderPort);
        Console.WriteLine(((IPEndPoint)listener.LocalEndpoint).Port);
        FloorLink[] Accept(int count) => [.. Enumerable.Range(0, count).Select(_ => new FloorLink(listener.AcceptSocket()))];
        FloorLink[] peers = leader is null ? Accept(2) : [leader], clients = Accept(FloorRow.ShareOf(row.Clients, number));
        var member = new FloorMember(row, leader is null, peers, Accept(FloorRow.ShareOf(row.Watchers, number)), log);
        var links = peers.Concat(clients).ToDictionary(static link => link.Socket);
        try
        {
            while (true)
            {
                FloorLoad.ReceiveAny(links, Timeout.InfiniteTimeSpan, member.Handle);
                member.EndTurn();
            }
        }
        catch (Exception left) when (left is EndOfStreamException or SocketException)
        {
            // The load is over.
        }
    }

    private void Handle(FloorLink from, FloorMessage kind, int count)
    {
        switch (kind)
        {
            case FloorMessage.Request:
                _waiting.Enqueue(from);
                _newRequests++;
                break;
            case FloorMessage.Propose:
                Propose(from, count);
                break;
            case FloorMessage.Append:
                _newEntries += count;
                break;
            case FloorMessage.Acknowledge:
                Commit(_acknowledged[Array.IndexOf(peers, from)] += count);
                break;
            case FloorMessage.Confirm:
                from.Send(FloorMessage.Done, count);
                break;
            default:
                Respond(count);
                break;
        }
    }

    private void EndTurn()
    {
        if (row.WriteBytes > 0 && leads)
            Propose(proposer: null, _newRequests);
        else if (_newRequests > 0)
            peers[0].Send(row.WriteBytes > 0 ? FloorMessage.Propose : FloorMessage.Confirm, _newRequests, BytesOf(_newRequests));
        if (_newEntries > 0)
            Append(_newEntries);
        (_newRequests, _newEntries) = (0, 0);
    }

    private int BytesOf(int requests) => requests * (row.WriteBytes + sizeof(long));

    private void Propose(FloorLink? proposer, int count)
    {
        for (int i = 0; i < count; i++)
            _proposers.Enqueue(proposer);
        _newEntries += count;
    }

    private void Append(int count)
    {
        foreach (FloorLink follower in leads ? peers : [])
            follower.Send(FloorMessage.Append, count, BytesOf(count));
        log.Write(_logged % LogBytes, s_zeros.AsSpan(0, BytesOf(count)));
        log.SyncData();
        _logged += BytesOf(count);
        if (!leads)
            peers[0].Send(FloorMessage.Acknowledge, count);
    }

    private void Commit(long index)
    {
        if (index <= _committed)
            return;
        Span<int> counts = stackalloc int[3];
        counts.Clear();
        for (; _committed < index; _committed++)
            counts[Array.IndexOf(peers, _proposers.Dequeue()) + 1]++;
        peers[0].Send(FloorMessage.Done, counts[1]);
        peers[1].Send(FloorMessage.Done, counts[2]);
        Respond(counts[0]);
    }

    /// <remarks>The row with watchers has one client, so each commit is one event.</remarks>
    private void Respond(int count)
    {
        for (int i = 0; i < count; i++)
            _waiting.Dequeue().Send(FloorMessage.Response, bytes: row.ResponseBytes);
        foreach (FloorLink watcher in watchers)
            watcher.Send(FloorMessage.Event, bytes: row.WriteBytes);
    }
}
