using System.Globalization;
using Etcd.Doctor.Facts;
using Etcd.Foundation;
using Etcd.Protocol.Errors;
using Etcd.Raft;
using Etcd.Server;

namespace Etcd.Console.Live;

/// <summary>Raft as the members see it at this moment; <c>web/console/src/pages/Raft.tsx</c> reads it.</summary>
internal sealed class RaftLook(IMember member, ClusterAsker asker)
{
    public async Task<byte[]> LookAsync(CancellationToken cancellationToken)
    {
        MemberFacts[] members = asker.Members;
        IReadOnlyDictionary<ulong, RaftFacts?> others = await asker.AskRaftAsync(members, cancellationToken);
        RaftFacts? own = await OwnAsync(cancellationToken);
        RaftFacts?[] views = [.. members.Select(one => one.Id == member.MemberId ? own : others.GetValueOrDefault(one.Id))];
        // Two may think that they lead. The one with more followers does, or else the one of the later term.
        RaftFacts? leader = views.OfType<RaftFacts>().Where(static view => view.Role == "Leader").MaxBy(view => (views.Count(other => other?.LeaderId == view.Id), view.Term));
        return Write(members, views, leader);
    }

    private async Task<RaftFacts?> OwnAsync(CancellationToken cancellationToken)
    {
        try
        {
            RaftStatus raft = await member.RaftStatusAsync(cancellationToken);
            return new RaftFacts(
                member.MemberId, raft.Basic.HardState.Term, raft.Basic.HardState.Vote, raft.Basic.SoftState.LeaderId, raft.Basic.SoftState.Role.ToString(),
                raft.Basic.HardState.Commit, member.AppliedIndex, [.. raft.Progress.Select(static one => new FollowerFacts(one.Id, one.MatchIndex, one.State.ToString(), one.NextIndex))]);
        }
        catch (EtcdException)
        {
            return null; // It stops.
        }
    }

    private static byte[] Write(MemberFacts[] members, RaftFacts?[] views, RaftFacts? leader) => JsonAnswer.Event(json =>
    {
        json.WriteString("leader", Hex(leader?.Id ?? 0));
        json.WriteNumber("term", leader?.Term ?? views.Max(static view => view?.Term ?? 0));
        json.WriteObjects("members", members.Zip(views), pair =>
        {
            (MemberFacts member, RaftFacts? view) = pair;
            json.WriteString("id", Hex(member.Id));
            json.WriteString("name", member.Title);
            json.WriteBoolean("learner", member.IsLearner);
            if (view is not null)
            {
                json.WriteString("role", view.Role);
                json.WriteNumber("term", view.Term);
                json.WriteString("vote", Hex(view.VotedFor));
                json.WriteNumber("committed", view.CommittedIndex);
                json.WriteNumber("applied", view.AppliedIndex);
            }
            if (leader?.Followers.FirstOrDefault(follower => follower.Id == member.Id) is { } follower)
            {
                json.WriteNumber("stored", follower.StoredIndex);
                // A leader has appended whatever it has sent to anybody.
                ulong next = member.Id == leader.Id ? leader.Followers.Max(static one => one.NextIndex)
                    : follower.Sending == "Replicate" ? follower.NextIndex : 0;
                json.WriteNumber("appended", Math.Max(next, 1) - 1);
                json.WriteString("sending", follower.Sending);
            }
        });
    });

    private static string Hex(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);
}
