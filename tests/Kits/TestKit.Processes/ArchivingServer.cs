using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Archive.Stores;
using Etcd.Client;

namespace Etcd.TestKit.Processes;

/// <summary>One member that archives into a folder.</summary>
public sealed class ArchivingServer : IDisposable
{
    /// <param name="flags">Further flags of the server.</param>
    public ArchivingServer(params string[] flags)
    {
        Directory.CreateDirectory(Archive);
        Server = new EtcdProcess(EtcdProgram.Ours, Folder.Combine("data"), "a", ["--archive-url", Url, "--bcrypt-cost=4", .. flags]);
        Client = ClientOf(Server);
    }

    public TempDirectory Folder { get; } = new();

    public string Archive => Folder.Combine("archive");

    public string Url => "file://" + Archive;

    public EtcdProcess Server { get; }

    public EtcdClient Client { get; }

    public static EtcdClient ClientOf(EtcdProcess server) =>
        new(new EtcdClientOptions { Endpoints = [server.Endpoint], RequestTimeout = TimeSpan.FromSeconds(30) });

    /// <summary>Returns when writes from now on can be recovered.</summary>
    public async Task StartAsync()
    {
        Server.Start();
        await WaitAsync(static timeline => timeline.Spans.Count > 0);
    }

    /// <summary>Waits until all writes so far are in the archive.</summary>
    /// <returns>The revision.</returns>
    public async Task<long> ArchivedAsync()
    {
        long revision = (await Client.Kv.PutAsync("archived", "")).Header.Revision;
        await WaitAsync(timeline => timeline.Spans is [.., var last] && last.To.Revision >= revision);
        return revision;
    }

    public async Task<Timeline> WaitAsync(Func<Timeline, bool> isDone)
    {
        using IObjectStore store = ObjectStores.Open(Url);
        IReadOnlyList<Timeline> all = [];
        await Wait.UntilAsync(
            async () => (all = await Timeline.ReadAllAsync(store, CancellationToken.None)) is [.., var last] && isDone(last),
            "the archive does not get there", () => Server.Log);
        return all[^1];
    }

    public void Dispose()
    {
        Client.Dispose();
        Server.Dispose();
        Folder.Dispose();
    }
}
