using System.Text.Json.Nodes;
using Etcd.Console.Learn;
using Microsoft.AspNetCore.Http;

namespace Etcd.Console.Tests;

/// <summary>The five members behind the Learn page.</summary>
public sealed class LearnTests
{
    [Theory]
    [InlineData("election", "has a majority and leads in term 2")]
    [InlineData("write", "A commits entry 2 (x)")]
    [InlineData("split", "has a majority and leads in term 2")]
    [InlineData("partition", "A discards entry 2 (old)")]
    [InlineData("repair", "A discards entries 2 to 4")]
    public async Task Scene_PlayedFromItsAddress_EndsAsItsTextSays(string name, string shown)
    {
        Scene scene = Scenes.Play().Single(one => one.Name == name);
        Assert.Distinct(scene.Stops.Select(static stop => stop.Tick));
        JsonNode last = (await GetAsync(Move.Join(scene.Moves), $"{scene.Stops[^1].Tick}")).Body["frames"]![0]!;
        Assert.Single(last["members"]!.AsArray(), static member => (string?)member!["role"] == "Leader");
        Assert.Contains(shown, last.ToJsonString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Playground_AnyMoves_NeverChangesACommittedEntry()
    {
        int longest = 0;
        for (int seed = 0; seed < 100; seed++)
        {
            var random = new Random(seed);
            var committed = new Dictionary<int, (ulong Term, string Value)>();
            for (var playground = new Playground(); playground.Tick < 400; playground.Step())
            {
                if (random.Next(4) == 0)
                    playground.Make(new Move(playground.Tick, random.GetItems(Enum.GetValues<MoveKind>(), 1)[0], (char)('A' + random.Next(Playground.Size)), $"{playground.Tick}"));
                Assert.InRange(playground.Flights.Count, 0, 500);
                foreach (PlayMember member in playground.Members)
                {
                    for (int at = 0; at < (int)member.Saved.Commit; at++)
                    {
                        (ulong, string) entry = (member.Log[at].Term, PlayMember.ValueOf(member.Log[at]));
                        if (!committed.TryAdd(at, entry) && committed[at] != entry)
                            Assert.Fail($"seed {seed}: entry {at + 1} of {member.Name} differs");
                    }
                }
            }
            longest = Math.Max(longest, committed.Count);
        }
        Assert.InRange(longest, 5, 400);
    }

    [Fact]
    public async Task Frames_AtTheBounds_EndThere()
    {
        string moves = Move.Join(Enumerable.Repeat(new Move(50, MoveKind.Propose, 'A', "x"), Move.MostMoves));
        Assert.Single((await GetAsync(moves, $"{Playground.LastTick}")).Body["frames"]!.AsArray());
        Assert.Equal("a run has at most 100 moves", (string?)(await GetAsync(moves + "_60.stop.A", "0")).Body["message"]);
    }

    [Theory]
    [InlineData("", "", "is not a tick")]
    [InlineData("", "2001", "is not a tick")]
    [InlineData("-1.stop.A", "0", "is not a tick")]
    [InlineData("1.stop.F", "0", "is not a move")]
    [InlineData("1.99.A", "0", "is not a move")]
    [InlineData("1.stop,start.A", "0", "is not a move")]
    [InlineData("1.stop.A.x", "0", "other moves have none")]
    [InlineData("1.propose.A", "0", "1 to 4 letters or digits")]
    [InlineData("1.propose.A.<b>", "0", "1 to 4 letters or digits")]
    public async Task Frames_BadAddress_SaysWhatIsWrong(string moves, string from, string message)
    {
        (int status, JsonNode body) = await GetAsync(moves, from);
        Assert.Equal(StatusCodes.Status400BadRequest, status);
        Assert.Contains(message, (string?)body["message"], StringComparison.Ordinal);
    }

    private static async Task<(int Status, JsonNode Body)> GetAsync(string moves, string from)
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { Request = { QueryString = QueryString.Create("moves", moves).Add("from", from) }, Response = { Body = body } };
        await LearnEndpoint.FramesAsync(context);
        return (context.Response.StatusCode, JsonNode.Parse(body.ToArray())!);
    }
}
