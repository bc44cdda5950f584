using System.Security.Cryptography;
using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Archive.Stores;
using Etcd.Client;
using Etcd.Protocol.Encrypting;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcdutl.Tests.Encryption;

/// <summary>The files of a stopped member that came from Go's 3.4, archived, and then switched encryption on. Made once.</summary>
public sealed class EncryptedMember : IDisposable
{
    /// <summary>In every key, value, v2 value and user name that was written after the switch.</summary>
    public const string Marker = "zz-marker";

    private readonly TempDirectory _folder = new();
    private Task? _made;

    public string Data => _folder.Combine("data");

    public string Snapshot => _folder.Combine("snapshot.db");

    public string Archive => "file://" + _folder.Combine("archive");

    public string Key => "--encryption-key=file:" + _folder.Combine("key");

    public string WrongKey => "--encryption-key=file:" + _folder.Combine("wrong");

    /// <summary>Of the marked key.</summary>
    public long Revision { get; private set; }

    /// <summary>Names and hashes of all files.</summary>
    public static string[] Listing(string folder) => [.. Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
        .Order(StringComparer.Ordinal).Select(static path => $"{path} {Convert.ToHexString(SHA256.HashData(Head(path)))}")];

    public static string[] FilesWithMarker(string folder) => [.. Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
        .Where(static path => Head(path).AsSpan().IndexOf("zz-marker"u8) >= 0)];

    /// <summary>The rest of a segment is 64 MB of zeros.</summary>
    public static byte[] Head(string path)
    {
        using var reader = new BinaryReader(File.OpenRead(path));
        return reader.ReadBytes(1 << 20);
    }

    public static async Task<string> V2Async(int port, string? value = null)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var url = new Uri($"http://127.0.0.1:{port}/v2/keys/old" + (value is null ? "" : $"?value={value}"));
        using HttpResponseMessage response = await (value is null ? http.GetAsync(url) : http.PutAsync(url, null));
        return await response.Content.ReadAsStringAsync();
    }

    public Task MakeAsync() => _made ??= RunAsync();

    /// <returns>A data directory.</returns>
    public string CopyTo(TempDirectory folder)
    {
        RealTool.Run("/bin/cp", ["-a", "--sparse=always", Data, folder.Path]).Succeeded();
        return folder.Combine("data");
    }

    public void Dispose() => _folder.Dispose();

    private async Task RunAsync()
    {
        await File.WriteAllBytesAsync(_folder.Combine("key"), RandomNumberGenerator.GetBytes(32));
        await File.WriteAllBytesAsync(_folder.Combine("wrong"), RandomNumberGenerator.GetBytes(32));
        Directory.CreateDirectory(_folder.Combine("archive"));
        using (var go = new EtcdProcess(EtcdProgram.Debian(), Data, "default", "--heartbeat-interval=10", "--election-timeout=100"))
        {
            go.Start();
            go.Ctl.Run("put", "early", "from Go");
            go.Stop();
        }
        using (var plain = new EtcdProcess(EtcdProgram.Ours, Data, "default", "--archive-url", Archive))
        {
            plain.Start();
            await Wait.UntilAsync(() => IsArchivedAsync(2), log: () => plain.Log);
            plain.Stop();
        }
        using var server = new EtcdProcess(EtcdProgram.Ours, Data, "default", "--archive-url", Archive, "--bcrypt-cost=4", Key);
        server.Start();
        using EtcdClient client = ArchivingServer.ClientOf(server);
        await V2Async(server.ClientPort, Marker);
        server.Ctl.Run("user", "add", $"{Marker}:password");
        // Then the v2 key is in a .snap file, and the key below only in the log and the database.
        await client.Maintenance.RotateEncryptionKeyAsync(server.Endpoint);
        await Wait.UntilAsync(
            async () => await client.Maintenance.EncryptionStatusAsync(server.Endpoint)
                is EncryptionStatusResponse { PlainFiles.Count: 0, OldKeyFiles.Count: 0 }, log: () => server.Log);
        Revision = (await client.Kv.PutAsync(Marker, Marker)).Header.Revision;
        server.Ctl.Run("snapshot", "save", Snapshot);
        await Wait.UntilAsync(() => IsArchivedAsync(Revision), log: () => server.Log);
        server.Stop();
    }

    private async Task<bool> IsArchivedAsync(long revision)
    {
        using IObjectStore store = ObjectStores.Open(Archive);
        return await Timeline.ReadAllAsync(store, CancellationToken.None) is [.., { Spans: [.., var last] }]
            && last.To.Revision >= revision;
    }
}
