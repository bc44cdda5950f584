using Etcd.Doctor.Facts;

namespace Etcd.Doctor.Tests;

/// <summary>Answers of members, also of those that answer nonsense.</summary>
public sealed class MetricTests
{
    [Theory]
    [InlineData("")]
    [InlineData("<html>not found</html>")]
    [InlineData("name NaN\nname +Inf\nname -Inf")]
    [InlineData("a{b=\"c\" 1\n} 2\n{} 3\na\n 5\nname \nname{x=\"\\")]
    public void Parse_NotMetrics_HasNoSamples(string text) => Assert.Equal(0, MetricSamples.Parse(text).Sum("name"));

    [Fact]
    public void Label_WithEscapes_IsRead()
    {
        MetricSample sample = Assert.Single(MetricSamples.Parse("""m{a="1",subject="x \"}\" \\ \n"} 2.5e+3 1700000000""").All("m"));
        Assert.Equal(("1", "x \"}\" \\ \n", "", 2500), (sample.Label("a"), sample.Label("subject"), sample.Label("ubject"), sample.Value));
    }

    [Fact]
    public void Quantile_SinceAnEarlierAnswer_CountsOnlyWhatIsNew()
    {
        MetricSamples earlier = MetricSamples.Parse("h_bucket{le=\"1\"} 100\nh_bucket{le=\"2\"} 100\nh_bucket{le=\"+Inf\"} 100");
        MetricSamples later = MetricSamples.Parse("h_bucket{le=\"1\"} 100\nh_bucket{le=\"2\"} 110\nh_bucket{le=\"+Inf\"} 110");
        Assert.Equal(1.5, later.Quantile("h", 0.5, earlier));
        Assert.Null(later.Quantile("h", 0.5, later));
    }

    [Theory]
    [InlineData("not json")]
    [InlineData("[]")]
    [InlineData("""{"raft.status":{"id":7}}""")]
    [InlineData("""{"raft.status":"x"}""")]
    [InlineData("""{"raft.status":{"id":"1","term":-1,"lead":"0","raftState":null,"commit":1,"applied":1}}""")]
    public void Status_OfAnotherShape_IsNotBelieved(string text) =>
        Assert.Null(RaftFacts.Parse(System.Text.Encoding.UTF8.GetBytes(text)));

    [Fact]
    public void Status_OfALeaderInGo_TellsItsFollowers()
    {
        RaftFacts? raft = RaftFacts.Parse("""
            {"raft.status": {"id":"2e","term":7,"vote":"2e","commit":9,"lead":"2e","raftState":"StateLeader","applied":8,"progress":{"a1":{"match":5,"next":6,"state":"StateProbe"}},"leadtransferee":"0"}}
            """u8.ToArray());
        Assert.Equal((0x2eUL, 7UL, 0x2eUL, "Leader", 9UL, 8UL), (raft!.Id, raft.Term, raft.VotedFor, raft.Role, raft.CommittedIndex, raft.AppliedIndex));
        Assert.Equal(new FollowerFacts(0xa1, 5, "Probe", NextIndex: 6), Assert.Single(raft.Followers));
    }
}
