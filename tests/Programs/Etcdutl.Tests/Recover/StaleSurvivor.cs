using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcdutl.Tests.Recover;

/// <summary>An archive, and its member's files from before the last write and after it. Tests change only copies.</summary>
public sealed class StaleSurvivor : IAsyncLifetime
{
    public const string Name = "stale survivor", LateKey = "only-in-the-archive";

    private readonly ArchivingServer _source = new("--archive-proof-interval=0");

    public string Url => _source.Url;

    /// <summary>The data directory that lacks <see cref="LateKey"/>.</summary>
    public string Stale => _source.Folder.Combine("stale");

    public string Fresh => _source.Folder.Combine("data");

    public string Archive => _source.Archive;

    /// <summary>The archive as it was before <see cref="LateKey"/> was written.</summary>
    public string EarlyArchive => _source.Folder.Combine("early");

    public static string Copy(string from, string to)
    {
        RealTool.Run("/bin/cp", ["-a", "--sparse=always", from, to]).Succeeded();
        return to;
    }

    public async ValueTask InitializeAsync()
    {
        await _source.StartAsync();
        await _source.ArchivedAsync();
        _source.Server.Stop();
        Copy(Fresh, Stale);
        Copy(Archive, _source.Folder.Combine("early"));
        _source.Server.Start();
        _source.Server.Ctl.Run("put", LateKey, "1");
        await _source.WaitAsync(static timeline => timeline.Head.Mark.Revision == 3);
        _source.Server.Stop();
    }

    public ValueTask DisposeAsync()
    {
        _source.Dispose();
        return ValueTask.CompletedTask;
    }
}

[CollectionDefinition(StaleSurvivor.Name)]
public sealed class StaleSurvivorUsers : ICollectionFixture<StaleSurvivor>;
