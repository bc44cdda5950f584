using System.Text.Json;
using Etcd.Foundation;
using Etcd.Protocol.Raft;

namespace Etcd.Console.Learn;

/// <summary>Pictures of a run, one for each tick; <c>web/console/src/playground.ts</c> reads them.</summary>
internal static class Frames
{
    private const int PerAnswer = 40, ShownEntries = 14;

    /// <summary>Plays a run from its beginning, and writes an array with the frames from a tick on.</summary>
    public static void Write(Utf8JsonWriter json, IEnumerable<Move> moves, int fromTick)
    {
        ILookup<int, Move> movesAt = moves.ToLookup(static move => move.Tick);
        json.WriteStartArray();
        for (var playground = new Playground(); playground.Tick < fromTick + PerAnswer && playground.Tick <= Playground.LastTick; playground.Step())
        {
            foreach (Move move in movesAt[playground.Tick])
                playground.Make(move);
            if (playground.Tick >= fromTick)
                WriteFrame(json, playground);
        }
        json.WriteEndArray();
    }

    private static void WriteFrame(Utf8JsonWriter json, Playground playground)
    {
        int hidden = Math.Max(0, playground.Members.Max(static member => member.Log.Length) - ShownEntries);
        json.WriteStartObject();
        json.WriteNumber("tick", playground.Tick);
        json.WriteNumber("firstIndex", hidden + 1);
        json.WriteObjects("members", playground.Members, member => WriteMember(json, member, hidden));
        // Messages that would be drawn on top of each other are sent once.
        json.WriteObjects("messages", playground.Flights.DistinctBy(static flight => (flight.Message.From, flight.Message.To, flight.Sent, KindOf(flight.Message))), flight =>
        {
            json.WriteString("from", [PlayMember.NameOf(flight.Message.From)]);
            json.WriteString("to", [PlayMember.NameOf(flight.Message.To)]);
            json.WriteString("kind", KindOf(flight.Message));
            json.WriteNumber("age", playground.Tick - flight.Sent);
            json.WriteNumber("ticks", flight.Arrives - flight.Sent);
            json.WriteBoolean("lost", playground.IsLost(flight.Message));
        });
        json.WriteObjects("news", playground.News.Reverse(), news =>
        {
            json.WriteNumber("tick", news.Tick);
            json.WriteString("text", news.Text);
        });
        json.WriteEndObject();
    }

    private static void WriteMember(Utf8JsonWriter json, PlayMember member, int hidden)
    {
        json.WriteString("name", [member.Name]);
        json.WriteString("role", member.Role?.ToString() ?? "down");
        json.WriteNumber("term", member.Saved.Term);
        json.WriteString("vote", member.Saved.Vote == 0 ? "" : $"{PlayMember.NameOf(member.Saved.Vote)}");
        json.WriteNumber("committed", member.Saved.Commit);
        json.WriteBoolean("cut", member.IsCut);
        json.WriteBoolean("slow", member.IsSlow);
        json.WriteObjects("log", member.Log[Math.Min(hidden, member.Log.Length)..].ToArray(), entry =>
        {
            json.WriteNumber("term", entry.Term);
            json.WriteString("value", PlayMember.ValueOf(entry));
        });
    }

    private static string KindOf(Message message) => message switch
    {
        { Reject: true } => "no",
        { Type: MessageType.Vote } => "ask",
        { Type: MessageType.VoteResp or MessageType.AppResp } => "yes",
        { Entries.Count: > 0 } => "entry",
        _ => "beat",
    };
}
