using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.Console.Learn;

/// <summary>The guided scenes, in the order in which they build on each other.</summary>
internal static class Scenes
{
    private const string Everybody = "ABCDE";

    public static Scene[] Play() => [Election(), Write(), SplitVote(), Partition(), Repair()];

    private static Scene Election() => new Scene("election", "An election")
        .Say("Five members start as followers. Each waits for a leader, and each for a different, random time.")
        .Do(MoveKind.Timeout, "A")
        .Say("A's time runs out first. It begins term 1 as a candidate, votes for itself and asks the others for their votes.")
        .Until(Everybody, static member => member.Saved.Vote == 1)
        .Say("A member has one vote in each term. It gives it to the first candidate whose log is at least as new as its own.")
        .Until("A", Leads)
        .Say("Three votes of five are a majority, so A leads. It begins its term with an empty entry, and its heartbeats keep the others from timing out.")
        .Until(Everybody, static member => member.Saved.Commit == 1)
        .Do(MoveKind.Stop, "A")
        .Say("A stops. Nobody tells the others: they only notice that the heartbeats have ended.")
        .Until(static playground => playground.Members.Any(Leads))
        .Say("A follower has timed out and won a later term. Five members can lose any two and still elect a leader.");

    private static Scene Write() => LedByA("write", "A write")
        .Do(MoveKind.Slow, "CD")
        .Do(MoveKind.Propose, "A", "x")
        .Say("A client proposes x. The leader appends it to its log and sends it to the others. C and D are on a slow network.")
        .Until("BE", static member => member.Log.Length == 2)
        .Say("B and E store x on their disks and say so. It is not committed yet, and the client still waits.")
        .Until(static playground => playground['A'].Saved.Commit == 2 && playground['C'].Log.Length == 1)
        .Say("A knows that three of five have x, so it commits x and answers the client. It does not wait for the slow members.")
        .Until(Everybody, static member => member.Saved.Commit == 2)
        .Say("The leader's next messages tell the others what is committed. All members apply the same entries in the same order.");

    private static Scene SplitVote() => new Scene("split", "A split vote")
        .Do(MoveKind.Stop, "E")
        .Do(MoveKind.Timeout, "AD")
        .Say("E is stopped, and A and D time out at the same moment. Both ask for votes in term 1.")
        .Until(static playground => playground['B'].Saved is { Term: 1, Vote: 1 } && playground['C'].Saved is { Term: 1, Vote: 4 })
        .Say("B hears A first, and C hears D first. Each candidate has two votes and needs three, so term 1 will never have a leader.")
        .Until(static playground => playground.Members.Any(static member => member.Saved.Term > 1))
        .Say("Everybody waits again for a random time. The first whose time runs out begins term 2.")
        .Until(static playground => playground.Members.Any(Leads))
        .Say("Random times rarely collide again, and there is a leader. A split vote costs time, but no data.");

    private static Scene Partition() => LedByA("partition", "A leader in the minority")
        .Do(MoveKind.Cut, "AB")
        .Say("The network splits. The leader A reaches only B, while C, D and E reach only each other.")
        .Do(MoveKind.Propose, "A", "old")
        .Until("AB", static member => member.Log.Length == 2)
        .Say("A still accepts a write, and B stores it. Two of five are not a majority: it is not committed, and the client gets no answer.")
        .Do(MoveKind.Timeout, "D")
        .Until("AD", Leads)
        .Say("The other three elect D in term 2. Two members believe that they lead, but only one has a majority.")
        .Do(MoveKind.Propose, "D", "new")
        .Until("CDE", static member => member.Saved.Commit == 3)
        .Say("D commits a write with three of five. The entry on A and B is still not committed.")
        .Do(MoveKind.Heal, "AB")
        .Until("A", static member => !Leads(member))
        .Say("The network heals. A sees a message from a later term and steps down.")
        .Until(Everybody, static member => member.Saved.Commit == 3)
        .Say("A and B have replaced their entry with those of D. No client was told that \"old\" was written, so no promise is broken.");

    private static Scene Repair() => LedByA("repair", "A log repaired")
        .Do(MoveKind.Cut, "A")
        .Do(MoveKind.Propose, "A", "a1").Do(MoveKind.Propose, "A", "a2").Do(MoveKind.Propose, "A", "a3")
        .Say("The leader A is cut off, and appends three entries that reach nobody.")
        .Do(MoveKind.Stop, "A")
        .Do(MoveKind.Timeout, "B")
        .Until("B", Leads)
        .Do(MoveKind.Propose, "B", "b1")
        .Until("BCDE", static member => member.Saved.Commit == 3)
        .Do(MoveKind.Timeout, "C")
        .Until("BCDE", static member => member.Saved.Commit == 4)
        .Say("A has crashed, and the others went on under B and then C. Entries 2 to 4 of A conflict with theirs: the same index, another term.")
        .Do(MoveKind.Heal, "A")
        .Do(MoveKind.Start, "A")
        .Until(static playground => playground.Flights.Any(static flight => flight.Message is { Type: MessageType.AppResp, Reject: true }))
        .Say("A is back. With new entries, a leader sends the index and term of the entry before them. A has another term there, and refuses.")
        .Until("A", static member => member.Saved.Commit == 4)
        .Say("C went back to the last entry on which they agree, and A replaced everything after it. Committed entries are never replaced.");

    private static Scene LedByA(string name, string title) =>
        new Scene(name, title).Do(MoveKind.Timeout, "A").Until(Everybody, static member => member.Saved.Commit == 1);

    private static bool Leads(PlayMember member) => member.Role == RaftRole.Leader;
}
