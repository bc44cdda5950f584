using System.Diagnostics;
using System.Net;

namespace Etcd.TestKit;

/// <summary>A real S3 server with one empty bucket, in a folder and on ports of its own.</summary>
public sealed class RealS3 : IAsyncDisposable
{
    public const string Bucket = "archive", AccessKey = "test-access-key", SecretKey = "test-secret-key";

    private readonly TempDirectory _folder = new();
    private readonly ProcessStartInfo _start;
    private readonly List<string> _leftovers = [];
    private ServerProcess? _process;

    private RealS3(string program, IPEndPoint address)
    {
        Address = address;
        _start = new ProcessStartInfo(program) { UseShellExecute = false, WorkingDirectory = _folder.Path };
        _start.Environment.Clear();
        _start.Environment["HOME"] = _folder.Path;
    }

    public IPEndPoint Address { get; }

    public string Endpoint => $"http://{Address}";

    /// <summary>For a program that uses the bucket.</summary>
    public IReadOnlyDictionary<string, string> Environment => EnvironmentFor(Endpoint);

    /// <summary>An archive's URL.</summary>
    public static string Url(string prefix) => $"s3://{Bucket}/{prefix}";

    /// <summary>Static credentials and one server, so that nothing of the machine's own AWS settings counts.</summary>
    public static Dictionary<string, string> EnvironmentFor(string endpoint) => new(StringComparer.Ordinal)
    {
        ["AWS_ENDPOINT_URL"] = endpoint,
        ["AWS_ENDPOINT_URL_S3"] = endpoint,
        ["AWS_ACCESS_KEY_ID"] = AccessKey,
        ["AWS_SECRET_ACCESS_KEY"] = SecretKey,
        ["AWS_SESSION_TOKEN"] = "",
        ["AWS_REGION"] = "us-east-1",
        ["AWS_EC2_METADATA_DISABLED"] = "true",
        ["AWS_CONFIG_FILE"] = "/nonexistent/config",
        ["AWS_SHARED_CREDENTIALS_FILE"] = "/nonexistent/credentials",
        ["AWS_CA_BUNDLE"] = "",
        ["NO_PROXY"] = new Uri(endpoint).Host,
        ["no_proxy"] = new Uri(endpoint).Host,
    };

    /// <param name="address">Where it listens; by default on loopback.</param>
    public static Task<RealS3> StartMinioAsync(IPAddress? address = null)
    {
        var server = new RealS3(RealTool.RequireFromConda("minio", "minio-server"), new(address ?? IPAddress.Loopback, Ports.Next()));
        server.Add("server", "--quiet", "--address", server.Address.ToString(), "data");
        server.Set(
            ("MINIO_ROOT_USER", AccessKey), ("MINIO_ROOT_PASSWORD", SecretKey), ("MINIO_SITE_REGION", "us-east-1"), ("MINIO_UPDATE", "off"),
            ("MINIO_BROWSER", "off"), ("MINIO_CALLHOME_ENABLE", "off"),
            // Without it MinIO takes a folder on the system's disk for a failed drive, and reserves memory for many requests.
            ("MINIO_CI_CD", "on"));
        return server.StartFirstAsync();
    }

    /// <summary>On loopback.</summary>
    public static Task<RealS3> StartSeaweedAsync()
    {
        var server = new RealS3(RealTool.RequireFromConda("weed", "seaweedfs"), new(IPAddress.Loopback, Ports.Next()));
        server.Add(
            "-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
            "-master.volumeSizeLimitMB=256", "-master.raftHashicorp", "-master.electionTimeout=200ms", "-master.heartbeatInterval=100ms",
            "-volume.max=32", "-volume.minFreeSpace=0", "-filer", "-filer.localSocket=filer.sock",
            "-s3", $"-s3.port={server.Address.Port}", "-s3.port.iceberg=0", "-s3.localSocket=s3.sock");
        string[] ports =
            ["master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc", "s3.port.grpc"];
        foreach (string port in ports)
        {
            int number = Ports.Next();
            server.Add($"-{port}={number}");
            server._leftovers.Add($"/tmp/seaweedfs-{port.Split('.')[0]}-grpc-{number}.sock");
        }
        server.Set(("AWS_ACCESS_KEY_ID", AccessKey), ("AWS_SECRET_ACCESS_KEY", SecretKey), ("AWS_EC2_METADATA_DISABLED", "true"));
        // In its first 15 s it makes one volume and then waits, and a bucket would get seven.
        server.Set(("WEED_MASTER_VOLUME_GROWTH_COPY_1", "1"));
        return server.StartFirstAsync();
    }

    /// <summary>Ends the server at once; its data stays.</summary>
    public async Task KillAsync()
    {
        if (_process is null)
            return;
        await Task.Run(_process.Dispose);
        _process = null;
    }

    /// <summary>Starts it on its data and ports, and waits until it has the bucket.</summary>
    public async Task StartAgainAsync()
    {
        string curl = RealTool.Require("curl", "curl");
        _process = new ServerProcess(_start);
        string[] createBucket =
        [
            "--silent", "--noproxy", "*", "--max-time", "20", "--output", "/dev/null", "--write-out", "%{http_code}", "--request", "PUT",
            "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", $"{AccessKey}:{SecretKey}",
            "--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD", $"{Endpoint}/{Bucket}",
        ];
        await _process.WaitUntilAsync(() => RealTool.Run(curl, createBucket).Output is "200" or "409", $"{_start.FileName} does not start");
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _leftovers.ForEach(File.Delete);
        _folder.Dispose();
    }

    private async Task<RealS3> StartFirstAsync()
    {
        try
        {
            await StartAgainAsync();
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    private void Add(params string[] arguments) => Array.ForEach(arguments, _start.ArgumentList.Add);

    private void Set(params (string Name, string Value)[] variables) =>
        Array.ForEach(variables, variable => _start.Environment[variable.Name] = variable.Value);
}
