using System.Text;
using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.Console.Learn;

/// <summary>One member of the <see cref="Playground"/>: the server's raft core, with memory for a disk.</summary>
/// <param name="tell">Gets a sentence for each thing that the member does.</param>
internal sealed class PlayMember(ulong id, Action<string> tell)
{
    // A message takes one tick, so a heartbeat is answered before the next one leaves.
    private const int HeartbeatTicks = 3, ElectionTicks = 12;

    private readonly MemoryStorage _disk = new();

    public char Name => NameOf(id);

    /// <summary>Null while the member is stopped.</summary>
    public RaftNode? Node { get; private set; }

    /// <summary>Null while the member is stopped.</summary>
    public RaftRole? Role { get; private set; }

    public bool IsCut { get; set; }

    public bool IsSlow { get; set; }

    /// <summary>Term, vote and commit index, which survive a stop.</summary>
    public HardState Saved => _disk.InitialState().HardState;

    /// <summary>All entries, from index 1.</summary>
    public ReadOnlySpan<Entry> Log =>
        _disk.LastIndex > 0 && _disk.Entries(1, _disk.LastIndex + 1, ulong.MaxValue, out ReadOnlyMemory<Entry> entries) is null ? entries.Span : [];

    public static char NameOf(ulong id) => (char)('A' + id - 1);

    public static string ValueOf(in Entry entry) => Encoding.ASCII.GetString(entry.Data.Span);

    public void Start(int tick)
    {
        // Raft as in the paper: PreVote and CheckQuorum would end split votes and minority leaders before a visitor has seen them.
        Node = new RaftNode(new RaftConfig { Id = id, Storage = _disk, HeartbeatTick = HeartbeatTicks, ElectionTick = ElectionTicks, Applied = Saved.Commit, Seed = (ulong)tick });
        // Not by Bootstrap, so that the log begins empty.
        for (ulong voter = 1; voter <= Playground.Size; voter++)
            Node.ApplyConfChange(new ConfChange(0, ConfChangeType.AddNode, voter, default));
        Role = RaftRole.Follower;
    }

    public void Stop() => (Node, Role) = (null, null);

    /// <summary>Does what raft asks for: saves, then sends.</summary>
    public void Work(Action<Message> send)
    {
        while (Node is { HasReady: true })
        {
            Ready ready = Node.Ready();
            HardState before = Saved;
            if (!ready.HardState.IsEmpty)
                _disk.SetHardState(ready.HardState);
            ChangeRole(ready.SoftState?.Role ?? Role, before);
            Store(ready.Entries.Span);
            foreach (Message message in ready.Messages)
                send(message);
            if (Role == RaftRole.Leader && !ready.CommittedEntries.IsEmpty)
                tell($"{Name} commits {Describe(ready.CommittedEntries.Span)}, stored by a majority");
            Node.Advance();
        }
    }

    private static string Describe(ReadOnlySpan<Entry> entries) => entries is [var only]
        ? $"entry {only.Index} ({(only.Data.IsEmpty ? "empty" : ValueOf(only))})"
        : $"entries {entries[0].Index} to {entries[^1].Index}";

    private void ChangeRole(RaftRole? role, HardState before)
    {
        if (role != Role && role != RaftRole.Candidate)
            tell(role == RaftRole.Leader ? $"{Name} has a majority and leads in term {Saved.Term}" : $"{Name} steps down and is a follower in term {Saved.Term}");
        if (Saved.Vote != 0 && (Saved.Term, Saved.Vote) != (before.Term, before.Vote))
            tell(Saved.Vote == id ? $"{Name} times out and asks for votes in term {Saved.Term}" : $"{Name} votes for {NameOf(Saved.Vote)} in term {Saved.Term}");
        Role = role;
    }

    private void Store(ReadOnlySpan<Entry> entries)
    {
        if (entries.IsEmpty)
            return;
        if (entries[0].Index <= _disk.LastIndex)
            tell($"{Name} discards {Describe(Log[((int)entries[0].Index - 1)..])}: the leader's log differs");
        _disk.Append(entries);
        tell($"{Name} {(Role == RaftRole.Leader ? "appends" : "stores")} {Describe(entries)}");
    }
}
