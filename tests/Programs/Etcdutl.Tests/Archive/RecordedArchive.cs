using Etcd.Archive.Reading;
using Etcd.Client;
using Etcd.Client.V2;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcdutl.Tests.Archive;

/// <summary>The archive of a member that has ended. Tests change only copies of it.</summary>
public sealed class RecordedArchive : IAsyncLifetime
{
    public const string Name = "recorded archive", Secret = "a value that was compacted";

    private readonly ArchivingServer _source = new("--enable-v2", "--archive-proof-interval=0");

    public string Url => _source.Url;

    /// <summary>The key <c>k</c> is "early", and <c>secret</c> exists.</summary>
    public long Early { get; private set; }

    /// <summary>The last: <c>k</c> is "late", the secret is compacted, and there are a lease, a user, a v2 key and an alarm.</summary>
    public long Late { get; private set; }

    public DateTimeOffset EarlyTime { get; private set; }

    public ulong ClusterId { get; private set; }

    public string PeerUrl => $"http://127.0.0.1:{_source.Server.PeerPort}";

    public async ValueTask InitializeAsync()
    {
        await _source.StartAsync();
        EtcdClient client = _source.Client;
        await client.Kv.PutAsync("k", "early");
        await client.Kv.PutAsync("secret", string.Concat(Enumerable.Repeat(Secret, 10_000)));
        Early = await _source.ArchivedAsync();
        Timeline early = await _source.WaitAsync(static _ => true);
        (EarlyTime, ClusterId) = (early.Head.Mark.Time, early.Name.ClusterId);

        await client.Kv.DeleteAsync("secret");
        await client.Kv.CompactAsync((await client.Kv.PutAsync("k", "late")).Header.Revision, isPhysical: true);
        await client.Lease.GrantAsync(3600, leaseId: 7);
        await client.Auth.UserAddAsync("alice", "password");
        using (var v2 = new V2Client(new V2ClientOptions { Endpoints = [new Uri("http://" + _source.Server.Endpoint)] }))
            await v2.Keys.SetAsync("/old", "kept", new V2SetOptions());
        Late = await _source.ArchivedAsync();
        ulong index = (await _source.WaitAsync(static _ => true)).Head.LastIndex;
        using var http = new HttpClient();
        using var alarm = new StringContent("""{"action":"ACTIVATE","alarm":"CORRUPT","memberID":"1"}""");
        (await http.PostAsync($"http://{_source.Server.Endpoint}/v3/maintenance/alarm", alarm)).EnsureSuccessStatusCode();
        await _source.WaitAsync(timeline => timeline.Head.LastIndex > index);
        _source.Server.Kill();
    }

    /// <returns>The copy's folder.</returns>
    public string CopyTo(TempDirectory folder)
    {
        string copy = folder.Combine("archive");
        foreach (string file in Directory.EnumerateFiles(_source.Archive, "*", SearchOption.AllDirectories))
        {
            string target = Path.Combine(copy, Path.GetRelativePath(_source.Archive, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
        return copy;
    }

    /// <summary>Of an archive's first timeline, in order.</summary>
    /// <param name="kind"><c>log</c> or <c>parts</c>.</param>
    public static string[] Objects(string archive, string kind) =>
    [
        .. Directory.GetFiles(Path.Combine(archive, "timeline-0001", kind), "0*", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal),
    ];

    public static void Alter(string path)
    {
        byte[] content = File.ReadAllBytes(path);
        content[^1] ^= 1;
        File.Delete(path);
        File.WriteAllBytes(path, content);
    }

    public ValueTask DisposeAsync()
    {
        _source.Dispose();
        return ValueTask.CompletedTask;
    }
}

[CollectionDefinition(RecordedArchive.Name)]
public sealed class RecordedArchiveUsers : ICollectionFixture<RecordedArchive>;
