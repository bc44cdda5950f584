using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Google.Protobuf;

namespace Differential;

/// <summary>Go's 3.4 saves its position in the log only with some changes, so the next start applies the later entries again
/// (docs/compat/mixed-clusters.md#restarts-of-34).</summary>
public sealed class Restart34Tests
{
    [Theory]
    [InlineData(false, "a\n\n")]
    [InlineData(true, "")]
    public async Task RejectedPut_IsAppliedByEitherProgram_UnlessDoctorsAdviceWasFollowed(bool followsAdvice, string found)
    {
        string go = GoProgram.Find("3.4").Path;
        foreach (string next in (string[])[go, EtcdProgram.Ours])
        {
            using var folder = new TempDirectory();
            using var member = EtcdProcess.StartNew(folder, go);
            using (var client = new RawClient(member.Endpoint, certificate: null))
            {
                var put = new PutRequest { Key = ByteString.CopyFromUtf8("a"), Lease = 7 };
                Assert.True((await client.SendAsync(new Call("", "Put", put))).Is(EtcdError.LeaseNotFound));
                Assert.True((await client.SendAsync(new Call("", "LeaseGrant", new LeaseGrantRequest { ID = 7, TTL = 900 }))).IsOk);
            }
            if (followsAdvice)
            {
                string[] doctor = [$"--endpoints={member.Endpoint}", "--command-timeout=1m", "doctor", "--before-move"];
                Assert.Contains("put any key", RealTool.Run(OurProgram.Native("etcdctl"), doctor).Output, StringComparison.Ordinal);
                member.Ctl.Run("put", "any", "key");
            }

            member.Stop();
            member.Start(next);

            Assert.Equal(found, member.Ctl.Run("get", "a"));
        }
    }
}
