using System.Net;
using System.Text;
using Etcd.Client;
using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;
using Etcd.TestKit;

namespace Etcd.Doctor.Tests;

public sealed class LearnerSurveyTests
{
    /// <summary>Entry 10 makes revision 5. The voter's first response has that revision, but still the index before it.</summary>
    [Theory]
    [InlineData(9, false)]
    [InlineData(10, true)]
    public async Task Learner_OfALoneVoter_DiffersOnlyIfItHasAppliedTheWrite(int learnerIndex, bool differs)
    {
        string voter = $"http://127.0.0.1:{Ports.Next()}", learner = $"http://127.0.0.1:{Ports.Next()}";
        using var members = new HttpListener { Prefixes = { voter + "/", learner + "/" } };
        members.Start();
        using var client = new EtcdClient(new EtcdClientOptions { Endpoints = [$"http://127.0.0.1:{Ports.Next()}"] });
        using var reader = new MemberReader(tls: null, TimeSpan.FromMinutes(1), TimeProvider.System);

        Task<ClusterFacts> survey = new ClusterSurvey(client, reader, TimeSpan.FromMilliseconds(100), TimeProvider.System)
            .AskAsync([voter, learner], hasTls: false, TestContext.Current.CancellationToken);
        int voterIndex = 9;
        while (await Task.WhenAny(survey, members.GetContextAsync()) is Task<HttpListenerContext> asked)
        {
            HttpListenerContext call = await asked;
            bool isLearner = call.Request.Url!.Port == new Uri(learner).Port;
            call.Response.Close(Metrics(isLearner, isLearner ? learnerIndex : voterIndex), willBlock: true);
            if (!isLearner && call.Request.Url.AbsolutePath == "/metrics")
                voterIndex = 10;
        }

        Assert.Equal(differs, (await survey).RevisionsDiffer);
    }

    private static byte[] Metrics(bool isLearner, int index) => Encoding.ASCII.GetBytes($$"""
        etcd_server_id{server_id="{{(isLearner ? 2 : 1)}}"} 1
        etcd_server_is_learner {{(isLearner ? 1 : 0)}}
        etcd_debugging_mvcc_current_revision {{(isLearner ? 4 : 5)}}
        etcd_server_proposals_committed_total {{index}}
        etcd_server_proposals_applied_total {{index}}
        """);
}
