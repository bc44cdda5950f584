using System.Text;
using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.Console.Learn;

/// <summary>Five members in memory and the network between them. The same moves give the same run.</summary>
internal sealed class Playground
{
    public const int Size = 5, LastTick = 2000;
    private const int SlowTicks = 4, MostNews = 9;

    private readonly PlayMember[] _members;
    private readonly List<Flight> _flights = [];
    private readonly Queue<(int Tick, string Text)> _news = new();
    private readonly Action<Message> _send;

    public Playground()
    {
        _send = Send;
        _members = [.. Enumerable.Range(1, Size).Select(id => new PlayMember((ulong)id, Tell))];
        foreach (PlayMember member in _members)
            member.Start(Tick);
    }

    public int Tick { get; private set; }

    public IReadOnlyList<PlayMember> Members => _members;

    public IReadOnlyList<Flight> Flights => _flights;

    /// <summary>The latest things that happened, the oldest first.</summary>
    public IEnumerable<(int Tick, string Text)> News => _news;

    public PlayMember this[char name] => _members[name - 'A'];

    /// <summary>One tick passes: messages arrive and timers run.</summary>
    public void Step()
    {
        Tick++;
        foreach (PlayMember member in _members)
        {
            member.Node?.Tick();
            member.Work(_send);
        }
        // Within a tick, messages from neighbours in the picture arrive first. That is how two candidates can split the vote.
        Flight[] due = [.. _flights.Where(flight => flight.Arrives == Tick).OrderBy(static flight => Distance(flight.Message))];
        _flights.RemoveAll(flight => flight.Arrives == Tick);
        foreach (Flight flight in due.Where(flight => !IsLost(flight.Message)))
        {
            PlayMember receiver = _members[flight.Message.To - 1];
            receiver.Node!.Step(flight.Message);
            receiver.Work(_send);
        }
    }

    /// <summary>Whether a message would be dropped if it arrived in this tick.</summary>
    public bool IsLost(Message message) => _members[message.To - 1].Node is null || _members[message.To - 1].IsCut != _members[message.From - 1].IsCut;

    public void Make(Move move)
    {
        PlayMember member = this[move.Member];
        switch (move.Kind)
        {
            case MoveKind.Propose:
                Tell($"a client proposes {move.Value} to {member.Name}{Propose(member, move.Value)}");
                break;
            case MoveKind.Stop:
                member.Stop();
                Tell($"{member.Name} stops");
                break;
            case MoveKind.Start:
                member.Start(Tick);
                Tell($"{member.Name} starts with the term, vote and log from its disk");
                break;
            case MoveKind.Cut or MoveKind.Heal:
                member.IsCut = move.Kind == MoveKind.Cut;
                Tell($"{member.Name} is {(member.IsCut ? "cut off" : "connected again")}");
                break;
            case MoveKind.Slow or MoveKind.Fast:
                member.IsSlow = move.Kind == MoveKind.Slow;
                Tell($"the network of {member.Name} is {(member.IsSlow ? "slow" : "fast again")}");
                break;
            case MoveKind.Timeout:
                member.Node?.Campaign();
                break;
        }
        member.Work(_send);
    }

    /// <returns>The end of a sentence about what became of it.</returns>
    private static string Propose(PlayMember member, string value)
    {
        if (member.Node is null)
            return ", which is stopped";
        if (member.Node.Propose(Encoding.ASCII.GetBytes(value)) is not null)
            return ", which knows no leader and refuses";
        return member.Role == RaftRole.Leader ? "" : ", which forwards it to its leader";
    }

    private static int Distance(Message message)
    {
        int apart = Math.Abs((int)message.From - (int)message.To);
        return Math.Min(apart, Size - apart);
    }

    private void Send(Message message)
    {
        PlayMember from = _members[message.From - 1], to = _members[message.To - 1];
        _flights.Add(new Flight(message, Tick, Tick + (from.IsSlow || to.IsSlow ? SlowTicks : 1)));
        if (message is { Reject: true, Type: MessageType.VoteResp })
            Tell($"{from.Name} refuses to vote for {to.Name}: {(from.Saved.Vote != 0 ? "it has voted in this term" : "it has a newer log, or a leader")}");
        else if (message is { Reject: true, Type: MessageType.AppResp })
            Tell($"{from.Name} refuses entries: its log does not match that of {to.Name} at entry {message.Index}");
    }

    private void Tell(string text)
    {
        _news.Enqueue((Tick, text));
        if (_news.Count > MostNews)
            _news.Dequeue();
    }
}

/// <summary>A message on its way, with the ticks at which it left and will arrive.</summary>
internal sealed record Flight(Message Message, int Sent, int Arrives);
