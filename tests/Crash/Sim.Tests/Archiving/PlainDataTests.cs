using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Writing;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Tests.Encrypting;

namespace Etcd.Simulation.Tests.Archiving;

/// <summary>Plain objects in an encrypted archive.</summary>
public sealed class PlainDataTests
{
    [Fact]
    public void MembersWithoutAKey_AfterTheOneWithAKeyStopped_WriteNothingAndSaySo()
    {
        var secrets = new SecretCluster(archives: true);
        ArchivingCluster cluster = secrets.Cluster;
        cluster.Kill();
        foreach (string name in cluster.Bucket.Objects.Names)
            cluster.Bucket.Objects[name] = null;
        SimMember keyed = cluster.Members[0];
        cluster.Boot();
        cluster.Bucket.IsUnreachable = static (machine, _) => machine > 0;
        secrets.Restart(keyed, secrets.Source);
        cluster.Idle(45);
        cluster.Bucket.IsUnreachable = static (_, _) => false;
        cluster.Idle(15);
        Assert.NotNull(cluster.Timeline.Head.EncryptedSince);

        keyed.CutPower();
        cluster.Idle(5);
        secrets.WriteSecrets();
        cluster.Idle(60);
        Assert.Empty(secrets.ObjectsWithSecrets());
        Assert.All(cluster.Statuses, static status => Assert.Matches("has no key", Assert.Single(status.Problems).Message));
    }

    [Theory]
    [InlineData("segment")]
    [InlineData("base")]
    [InlineData("timeline")]
    public async Task PlainObject_AddedWithoutTheKey_IsRejectedUnlessAskedFor(string kind)
    {
        var secrets = new SecretCluster(1, archives: true);
        secrets.SwitchOn();
        ArchivingCluster cluster = secrets.Cluster;
        cluster.Write(15);
        cluster.Kill();
        Timeline timeline = cluster.Timeline;
        Hashed<SegmentHeader> head = timeline.End.Head;
        var writer = new ObjectWriter(cluster.Bucket.Objects);
        CancellationToken token = TestContext.Current.CancellationToken;
        if (kind == "base")
        {
            BaseHeader header = timeline.Bases[^1] with
            {
                Name = ObjectNames.NewBase(head.Header.Mark, 1),
                Mark = head.Header.Mark,
                Anchor = head.Header,
                AnchorHash = head.Hash,
                DatabaseBytes = 1,
                V2Bytes = 0,
            };
            var forged = new BaseWriter(writer, header, partBytes: 1);
            await forged.AppendAsync(new byte[1], token);
            await forged.CompleteAsync(token);
        }
        else
        {
            SegmentHeader header = kind == "timeline"
                ? SegmentChain.Begin(2, 1, 1, head.Header.Mark, "")
                : SegmentChain.Continue(head, 1, head.Header.LastIndex + 1, "", 13, mark: null) with { EncryptedSince = null };
            byte[] entry = new byte[kind == "timeline" ? 0 : 13];
            await writer.CreateAsync(new ObjectNames(header.Timeline.Number).Segment(header.Sequence), header, entry, token);
            Assert.Matches("may be forged|no complete base", Assert.Throws<ArchiveException>(() => cluster.Restore()).Message);
        }
        var strict = new ArchiveCheck(cluster.Timeline, progress: null) { Keys = cluster.Keys };
        Assert.Matches("is not encrypted, though", Assert.Single(await strict.RunAsync(token)).Message);
        Assert.Empty(await new ArchiveCheck(cluster.Timeline, progress: null) { Keys = cluster.Keys, AllowsPlain = true }.RunAsync(token));
    }

    [Fact]
    public void VersionedBucket_AfterTheSwitchAndTheRetention_HasPlainDataUntilItsVersionsExpire()
    {
        var secrets = new SecretCluster(1, archives: true, static options =>
            options with { Archive = options.Archive with { Retention = TimeSpan.FromSeconds(30) } });
        var versions = new Versions();
        secrets.Cluster.Bucket.Versions = versions;
        secrets.Cluster.Idle(15);
        Assert.Matches("the retention frees nothing", secrets.Cluster.Statuses.Single().Versioning!.Message);
        secrets.SwitchOn();
        secrets.Cluster.Idle(200);
        Assert.Equal((true, true), State("still readable"));
        versions.IsDenied = true;
        secrets.Cluster.Idle(70);
        Assert.Equal((true, true), State("could not be checked"));
        (versions.IsDenied, versions.HasRule) = (false, true);
        secrets.Cluster.Idle(70);
        Assert.Equal((false, null), State(""));

        (bool?, bool?) State(string text) => (
            secrets.Members[0].Running!.Encryption!.ArchiveHasPlainData,
            secrets.Cluster.Statuses.Single().Versioning?.Message.Contains(text, StringComparison.Ordinal));
    }

    private sealed class Versions : IObjectVersions
    {
        public bool HasRule { get; set; }

        public bool IsDenied { get; set; }

        public string Fix => "add a rule";

        public Task<bool> DoExpireAsync(CancellationToken cancellationToken) => Task.FromResult(HasRule);

        public Task<string?> FindFirstDeletedAsync(string folder, CancellationToken cancellationToken) => IsDenied
            ? throw new ArchiveException(ArchiveError.Unavailable, "denied", "allow it")
            : Task.FromResult(HasRule ? null : new ObjectNames(1).Segment(1));
    }
}
