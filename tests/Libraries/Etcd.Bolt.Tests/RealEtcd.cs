using Etcd.TestKit;

namespace Etcd.Bolt.Tests;

/// <summary>Debian's etcd 3.4.23 on a data directory, on a port that the kernel chose.</summary>
internal sealed class RealEtcd : IDisposable
{
    private const string Server = "/usr/bin/etcd", Client = "/usr/bin/etcdctl";
    private const string Serving = "serving insecure client requests on ";

    private readonly ServerProcess _process;

    public RealEtcd(string dataDirectory)
    {
        _process = new ServerProcess(
            Server, "--name", "m1", "--data-dir", dataDirectory, "--enable-v2", "--listen-client-urls", "http://127.0.0.1:0",
            "--advertise-client-urls", "http://127.0.0.1:1", "--listen-peer-urls", "http://127.0.0.1:0");
        _process.WaitUntil(() => _process.Log.Contains(Serving, StringComparison.Ordinal), "etcd does not serve");
        // "... serving insecure client requests on 127.0.0.1:39979, this is strongly discouraged!"
        Endpoint = _process.Log.Split(Serving)[1].Split(',')[0];
    }

    public string Endpoint { get; }

    /// <summary>Skips the running test without the binaries, or fails it in CI, where they must be.</summary>
    public static void Require()
    {
        _ = RealTool.Require("etcd", "etcd-server");
        _ = RealTool.Require("etcdctl", "etcd-client");
    }

    /// <summary>Runs etcdctl against this server.</summary>
    public string Ctl(params string[] arguments) => RunCtl(["--endpoints", Endpoint, .. arguments]);

    /// <summary>Runs etcdctl without a server.</summary>
    public static string RunCtl(params string[] arguments) =>
        RealTool.Run("/usr/bin/env", ["ETCDCTL_API=3", Client, .. arguments]).Succeeded().Output;

    public void Dispose() => _process.Dispose();
}
