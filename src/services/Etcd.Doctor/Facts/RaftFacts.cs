using System.Globalization;
using System.Text.Json;

namespace Etcd.Doctor.Facts;

/// <summary>A member's own view of raft, from <c>/debug/vars</c>.</summary>
/// <param name="VotedFor">In this term; 0 for nobody, or if it does not tell.</param>
/// <param name="Role">As etcd writes it, without <c>State</c>: <c>Leader</c>, <c>Follower</c>, <c>Candidate</c>, <c>PreCandidate</c>.</param>
/// <param name="Followers">What a leader knows of each member; else empty.</param>
public sealed record RaftFacts(ulong Id, ulong Term, ulong VotedFor, ulong LeaderId, string Role, ulong CommittedIndex, ulong AppliedIndex, IReadOnlyList<FollowerFacts> Followers)
{
    /// <returns>Null for an answer of another shape: nothing in it is believed.</returns>
    public static RaftFacts? Parse(byte[] variables)
    {
        try
        {
            using var json = JsonDocument.Parse(variables);
            if (!json.RootElement.TryGetProperty("raft.status", out JsonElement raft))
                return null;
            return new RaftFacts(
                Hex(raft.GetProperty("id").GetString()), raft.GetProperty("term").GetUInt64(), raft.TryGetProperty("vote", out JsonElement vote) ? Hex(vote.GetString()) : 0,
                Hex(raft.GetProperty("lead").GetString()), raft.GetProperty("raftState").GetString()?.Replace("State", "", StringComparison.Ordinal) ?? "",
                raft.GetProperty("commit").GetUInt64(), raft.GetProperty("applied").GetUInt64(),
                raft.TryGetProperty("progress", out JsonElement progress) && progress.ValueKind == JsonValueKind.Object
                    ? [.. progress.EnumerateObject().Select(static one => new FollowerFacts(
                        Hex(one.Name), one.Value.GetProperty("match").GetUInt64(), one.Value.GetProperty("state").GetString()?.Replace("State", "", StringComparison.Ordinal) ?? "",
                        one.Value.TryGetProperty("next", out JsonElement next) ? next.GetUInt64() : 0))]
                    : []);
        }
        catch (Exception problem) when (problem is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            return null;
        }
    }

    public static ulong Hex(string? id) =>
        ulong.TryParse(id, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong value) ? value : 0;
}

/// <summary>A member as its leader sees it.</summary>
/// <param name="StoredIndex">The last entry that it is known to have on its disk.</param>
/// <param name="Sending"><c>Replicate</c>, <c>Probe</c> or <c>Snapshot</c>.</param>
/// <param name="NextIndex">The first entry that has not been sent to it.</param>
public sealed record FollowerFacts(ulong Id, ulong StoredIndex, string Sending, ulong NextIndex);
