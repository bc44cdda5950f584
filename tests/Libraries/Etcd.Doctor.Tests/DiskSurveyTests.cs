using System.Net;
using System.Text;
using Etcd.Client;
using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;
using Etcd.TestKit;

namespace Etcd.Doctor.Tests;

public sealed class DiskSurveyTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Member_WithSlowSyncsSinceItsStart_IsReportedOnlyIfTheyGoOn(bool goOn)
    {
        string url = $"http://127.0.0.1:{Ports.Next()}";
        using var member = new HttpListener { Prefixes = { url + "/" } };
        member.Start();
        using var client = new EtcdClient(new EtcdClientOptions { Endpoints = [$"http://127.0.0.1:{Ports.Next()}"] });
        using var reader = new MemberReader(tls: null, TimeSpan.FromMinutes(1), TimeProvider.System);

        Task<ClusterFacts> survey = new ClusterSurvey(client, reader, TimeSpan.FromMilliseconds(100), TimeProvider.System)
            .AskAsync([url], hasTls: false, TestContext.Current.CancellationToken);
        for (int slow = 500; await Task.WhenAny(survey, member.GetContextAsync()) is Task<HttpListenerContext> asked; slow += goOn ? 1 : 0)
            (await asked).Response.Close(Metrics(slow), willBlock: true);

        Assert.Equal(goOn, Diagnosis.Of(await survey, []).Findings.Any(static finding => finding.Check == "disk"));
    }

    private static byte[] Metrics(int slowSyncs) => Encoding.ASCII.GetBytes($$"""
        etcd_server_id{server_id="1"} 1
        etcd_disk_wal_fsync_duration_seconds_bucket{le="0.256"} 0
        etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} {{slowSyncs}}
        etcd_disk_wal_fsync_duration_seconds_count {{slowSyncs}}
        """);
}
