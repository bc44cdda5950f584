using Etcd.Foundation.Logging;
using Etcd.Raft;

namespace Etcd.Server.Loop;

/// <summary>Raft's own log lines, in the member's log. They keep the words of Go's library, which people search for.</summary>
internal sealed class RaftLogger(ulong memberId, Logger log) : IRaftLogger
{
    public bool IsEnabled(RaftLogLevel level) => log.IsEnabled(LevelOf(level));

    public void Write(RaftLogLevel level, string line) => log.Write(LevelOf(level), line);

    /// <summary>What Go's raft says of the leader that a member follows; 0 is none.</summary>
    public void LeaderChanged(ulong before, ulong now, ulong term)
    {
        if (before == now)
            return;
        log.Info(
            before == RaftIds.None ? $"raft.node: {memberId:x} elected leader {now:x} at term {term}"
            : now == RaftIds.None ? $"raft.node: {memberId:x} lost leader {before:x} at term {term}"
            : $"raft.node: {memberId:x} changed leader from {before:x} to {now:x} at term {term}");
    }

    private static LogLevel LevelOf(RaftLogLevel level) => level switch
    {
        RaftLogLevel.Debug => LogLevel.Debug,
        RaftLogLevel.Info => LogLevel.Info,
        RaftLogLevel.Warning => LogLevel.Warn,
        _ => LogLevel.Error,
    };
}
