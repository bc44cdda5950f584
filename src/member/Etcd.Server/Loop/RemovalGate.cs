using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Storage;

namespace Etcd.Server.Loop;

/// <summary>While a leader of two voters changes the membership, nobody learns of a commit before its index is on this disk.
/// Member loop.</summary>
/// <remarks>A removed member exits for good. If the other one then crashed and lost that index, it would wait for the removed member's
/// vote for ever. Heartbeats pass with the earlier index, so that a slow sync causes no election.</remarks>
internal sealed class RemovalGate(RaftNode raft, LogInbox log)
{
    private readonly List<(ulong Commit, List<Message> Messages)> _waiting = [];
    private ulong _knownCommit, _lastCommit;
    private bool _needsSync;

    /// <summary>Before the messages of a Ready.</summary>
    public void Begin()
    {
        ulong commit = raft.BasicStatus().HardState.Commit;
        _needsSync = commit > _lastCommit && raft.HasUnappliedConfChange && raft.Status().Config.Voters.Count == 2;
        _lastCommit = commit;
        if (_needsSync)
            _waiting.Add((commit, []));
        else if (_waiting.Count == 0)
            _knownCommit = commit;
    }

    /// <returns>What may be sent at once; null if the message waits.</returns>
    public Message? Pass(Message message)
    {
        if (_waiting.Count == 0)
            return message;
        if (message.Type is not (MessageType.App or MessageType.StorageApply))
            return message.Type == MessageType.Heartbeat ? message with { Commit = Math.Min(message.Commit, _knownCommit) } : message;
        _waiting[^1].Messages.Add(message);
        return null;
    }

    /// <summary>After the messages of a Ready, one of which has given the log writer the commit index.</summary>
    public void End()
    {
        if (_needsSync)
            log.Appends.Add(LogInbox.SyncMarker);
    }

    /// <summary>The oldest <see cref="LogInbox.SyncMarker"/> is done.</summary>
    /// <returns>The messages that have waited for it.</returns>
    public List<Message> Synced()
    {
        (_knownCommit, List<Message> messages) = _waiting[0];
        _waiting.RemoveAt(0);
        return messages;
    }
}
