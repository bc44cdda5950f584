using Etcd.Protocol.Errors;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;
using Etcd.Server;
using Etcd.Server.Feed;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Checkers;

/// <summary>Reads the feed of each life of each member, at times too slowly: all give the same entry for an index, only applied ones, and
/// none is skipped without a reported gap. No request is in two entries.</summary>
internal sealed class FeedChecker(SimRandom chance, Findings findings, HashSet<Excuse> excuses)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500), s_longPause = TimeSpan.FromSeconds(10);

    private readonly Dictionary<ulong, Entry> _entries = [];
    private readonly Dictionary<string, ulong> _indexOfRequest = [];
    private readonly List<(string Name, TimeSpan Skew, DateTimeOffset Time)> _starts = [];

    /// <summary>What the request ids of the members that may repeat one begin with.</summary>
    private readonly HashSet<ushort> _repeaters = [];

    /// <summary>In a turn of the member's process, when it has started.</summary>
    public void Follow(SimMember machine)
    {
        // Request ids begin at the time of the start, so a member whose clock was set back may repeat one.
        DateTimeOffset now = machine.Clock!.GetUtcNow();
        if (_starts.Exists(earlier =>
            earlier.Name == machine.Name && earlier.Skew != machine.Skew && Math.Abs((now - earlier.Time).TotalMilliseconds) < 50))
        {
            _repeaters.Add((ushort)machine.MemberId);
        }
        _starts.Add((machine.Name, machine.Skew, now));
        if (!machine.HasWrongData)
            _ = FollowAsync(machine.Name, machine.Running!, machine.Clock!);
    }

    private async Task FollowAsync(string name, Member member, TimeProvider clock)
    {
        ulong next = member.AppliedIndex + 1;
        using FeedSubscription feed = member.Feed.Subscribe(next);
        try
        {
            while (true)
            {
                FeedBatch batch = await feed.ReadAsync(CancellationToken.None);
                if (batch.FollowsGap ? batch.FirstIndex <= next : batch.FirstIndex != next || batch.Entries.Count == 0)
                    findings.Add("feed: wrong position", $"{name} was to go on at {next} and gives {batch}");
                next = batch.FirstIndex;
                foreach (Entry entry in batch.Entries)
                    Compare(name, entry, next++);
                if (next - 1 > member.AppliedIndex)
                    findings.Add("feed: not applied", $"{name} gives entry {next - 1} and has applied {member.AppliedIndex}");
                await Task.Delay(chance.Between(TimeSpan.FromMilliseconds(1), chance.Chance(500) ? s_longPause : s_pause), clock);
            }
        }
        catch (EtcdException stop) when (stop.Error == EtcdError.Stopped)
        {
            // This life is over.
        }
        catch (Exception exception)
        {
            findings.Add("feed: failed", $"{name}: {exception}"); // Nothing awaits this method.
        }
    }

    private void Compare(string name, in Entry entry, ulong index)
    {
        if (_entries.TryAdd(index, entry) && entry is { Type: EntryType.Normal, Data.IsEmpty: false })
        {
            string request = Convert.ToHexString(entry.Data.Span); // With its id.
            bool isRepeated = !_indexOfRequest.TryAdd(request, index);
            if (isRepeated && _repeaters.Contains((ushort)(RaftRequestFields.Parse(entry.Data.Span).Id >> 48)))
                excuses.Add(Excuse.RepeatedRequestId);
            else if (isRepeated)
                findings.Add("logged twice", $"entries {_indexOfRequest[request]} and {index} are both {request}");
        }
        Entry known = _entries[index];
        if (entry.Index != index || known.Term != entry.Term || !known.Data.Span.SequenceEqual(entry.Data.Span))
            findings.Add("feed: entries differ", $"at {index}, {name} gives {entry} and another member gave {known}");
    }
}
