using System.Globalization;
using Etcd.Doctor.Facts;

namespace Etcd.Doctor.Tests;

public sealed class RevisionsTests
{
    /// <summary>Each member has three looks, written as revision@index.</summary>
    [Theory]
    [InlineData("idle", "6@9 6@9 6@9", "5@9 5@9 5@9", true)]
    [InlineData("busy, and one drops the writes", "6@9 16@19 26@29", "5@10 5@18 5@30", true)]
    [InlineData("busy and equal", "6@9 16@19 26@29", "5@8 15@18 25@28", false)]
    [InlineData("one is cut off", "6@9 16@19 26@29", "5@8 5@8 5@8", false)]
    [InlineData("the index was read before the revision", "6@8 6@9 6@9", "5@8 5@8 5@8", false)]
    [InlineData("one catches up during the last look", "6@9 6@9 6@9", "2@5 3@6 5@9", false)]
    public void ThreeLooks_TellADifferenceFromALag(string situation, string one, string other, bool differ)
    {
        foreach (string metric in (string[])["etcd_debugging_mvcc_current_revision", "etcd_debugging_auth_revision"])
        {
            ClusterFacts Look(int look) => Clusters.Healthy with
            {
                Members = [.. Clusters.Healthy.Members.Zip([one, other], (member, looks) => At(member, metric, looks.Split(' ')[look]))],
            };

            Assert.Equal((situation, differ), (situation, Revisions.Differ(Look(0), Look(1), Look(2))));
            Assert.True(!differ || Revisions.MayDiffer(Look(0), Look(1)));
        }
    }

    private static MemberFacts At(MemberFacts member, string metric, string look)
    {
        ulong index = ulong.Parse(look.Split('@')[1], CultureInfo.InvariantCulture);
        var metrics = MetricSamples.Parse($"{metric} {look.Split('@')[0]}");
        return member with { Metrics = metrics, AppliedIndex = index, CommittedIndex = index };
    }
}
