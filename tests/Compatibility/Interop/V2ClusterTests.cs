using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Interop.Servers;

namespace Interop;

/// <summary>The v2 API in clusters of Debian's etcd 3.4 and ours: one log, one store, one history.</summary>
/// <remarks>That snapshots carry the keys is part of <see cref="ClusterTests"/>.</remarks>
public sealed partial class V2ClusterTests
{
    private const string Form = "Content-Type: application/x-www-form-urlencoded";

    [Fact]
    public async Task MixedCluster_V2Writes_AreReadOnTheOtherSide()
    {
        string debian = EtcdProgram.Debian();
        using var cluster = new ProcessCluster([debian, EtcdProgram.Ours, EtcdProgram.Ours], "--enable-v2", "--snapshot-count", "100");
        foreach (EtcdProcess writer in cluster.Members)
        {
            string key = "/v2/keys/of-" + writer.ClientPort;
            JsonNode written = await PutAsync(writer, key, "value=%3Cx%3E");
            foreach (EtcdProcess reader in cluster.Members)
            {
                RawAnswer read = await RawHttp.SendAsync(reader.ClientPort, "GET", key + "?quorum=true");
                Assert.Equal(written["node"]!.ToJsonString(), JsonNode.Parse(read.Body)!["node"]!.ToJsonString());
            }
        }
        // Bytes that are not text, from a member that takes them as they are.
        await PutAsync(cluster.Members[0], "/v2/keys/binary", "value=%FF%FE");
        // The leader decides what has expired, and all members forget it alike.
        foreach (EtcdProcess leader in cluster.Members)
        {
            if (leader != cluster.Leader())
                Assert.Contains("Leadership transferred", cluster.Leader().Ctl.Run("move-leader", $"{ProcessCluster.IdOf(leader):x}"), StringComparison.Ordinal);
            long index = (long)(await PutAsync(cluster.Members[0], "/v2/keys/brief", "value=x&ttl=1"))["node"]!["modifiedIndex"]!;
            foreach (EtcdProcess member in cluster.Members)
            {
                RawAnswer expired = await RawHttp.SendAsync(member.ClientPort, "GET", $"/v2/keys/brief?wait=true&waitIndex={index + 1}");
                Assert.StartsWith($$"""{"action":"expire","node":{"key":"/brief","modifiedIndex":{{index + 1}},""", expired.Body, StringComparison.Ordinal);
            }
        }
        await AssertOneTreeAsync(cluster);
    }

    /// <summary>Members change hands one by one on their directories; a client goes on watching where it stopped, at any member that runs.</summary>
    [Fact]
    public async Task DebianMembers_ReplacedByOurs_KeepKeysAndWatches()
    {
        string debian = EtcdProgram.Debian();
        using var cluster = new ProcessCluster([debian, debian, debian], "--enable-v2", "--snapshot-count", "50");
        long next = (long)(await PutAsync(cluster.Members[0], "/v2/keys/seen/0", "value=0"))["node"]!["modifiedIndex"]!;
        int written = 1, seen = 0;
        foreach (EtcdProcess member in cluster.Members)
        {
            member.Stop();
            EtcdProcess other = cluster.Members.First(running => running != member);
            for (int i = 0; i < 60; i++)
                await PutAsync(other, $"/v2/keys/seen/{written}", $"value={written++}");
            member.Start(EtcdProgram.Ours);
            while (seen < written)
            {
                RawAnswer happened = await RawHttp.SendAsync(member.ClientPort, "GET", $"/v2/keys/seen?recursive=true&wait=true&waitIndex={next}");
                JsonNode node = JsonNode.Parse(happened.Body)!["node"]!;
                int value = int.Parse((string)node["value"]!, CultureInfo.InvariantCulture);
                Assert.InRange(value, seen - 1, seen); // A write that had to be tried again may have happened twice.
                seen = value + 1;
                next = (long)node["modifiedIndex"]! + 1;
            }
        }
        await AssertOneTreeAsync(cluster);
    }

    private static async Task<JsonNode> PutAsync(EtcdProcess member, string key, string form)
    {
        // Without a leader for a moment, a request waits for the next one and may time out.
        RawAnswer answer = await Wait.ForAsync(
            () => RawHttp.SendAsync(member.ClientPort, "PUT", key, form, Form), static sent => !MissingLeader().IsMatch(sent.Body));
        Assert.True(answer.Status is 200 or 201, answer.Body);
        return JsonNode.Parse(answer.Body)!;
    }

    private static async Task AssertOneTreeAsync(ProcessCluster cluster)
    {
        // A quorum read first: all that was written before is applied where it is asked.
        var trees = new List<string>();
        foreach (EtcdProcess member in cluster.Members)
        {
            RawAnswer all = await RawHttp.SendAsync(member.ClientPort, "GET", "/v2/keys/?recursive=true&sorted=true&quorum=true");
            trees.Add(Remaining().Replace(JsonNode.Parse(all.Body)!.ToJsonString(), ""));
        }
        Assert.All(trees, tree => Assert.Equal(trees[0], tree));
    }

    [GeneratedRegex(""","ttl":[0-9]+""")]
    private static partial Regex Remaining();

    [GeneratedRegex("request timed out|no leader|leader changed|proposal dropped")]
    private static partial Regex MissingLeader();
}
