using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcdctl.Tests.Pki;

/// <summary>Members with <c>--ca-dir</c> on 127.0.0.1 and up, each with its own copy of the CAs, and authentication on.</summary>
internal sealed class ManagedCluster(params string[] names) : ProcessCluster(OurProgram.Native("etcd"), names)
{
    public string ClientUrl(string member) => this[member].ClientUrl;

    public string PeerUrl(string member) => $"https://{this[member].Address}:{this[member].PeerPort}";

    public async Task StartAsync()
    {
        PkiUp();
        foreach (string name in Members.Select(static member => member.Name))
        {
            Copy("ca", $"{name}/ca");
            Copy("client", $"{name}/client");
            Launch(name);
        }
        Members.ForEach(static member => member.WaitUntilServing());
        ToolInput root = Root(Members[0].Name);
        await MustAsync(root, "user", "add", "root", "--no-password");
        await MustAsync(root, "user", "grant-role", "root", "root");
        await MustAsync(root, "auth", "enable");
    }

    public void Launch(string name, bool isManaged = true)
    {
        string settings = $"{File.ReadAllText(P($"{name}/etcd.yaml"))}unsafe-no-fsync: true\n"
            + $"audit-log-path: '{P($"{name}.audit")}'\n{(isManaged ? $"ca-dir: '{P($"{name}/ca")}'\n" : "")}";
        File.WriteAllText(P($"{name}.yaml"), settings);
        this[name].Flags = ["--config-file", P($"{name}.yaml")];
        this[name].Launch();
    }

    /// <summary>Waits until a file of the cluster has that text.</summary>
    public Task UntilAsync(string file, string text) => Wait.ForTextAsync(() => Read(file), text);

    public string Read(string file)
    {
        using var reader = new StreamReader(new FileStream(P(file), FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return reader.ReadToEnd();
    }

    /// <summary>The settings of root on a member's machine.</summary>
    public ToolInput Root(string member) => As($"{member}/client", member);

    /// <summary>The settings of the client whose files are in that folder.</summary>
    public ToolInput As(string folder, string member) => new()
    {
        Environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["ETCDCTL_ENDPOINTS"] = ClientUrl(member),
            ["ETCDCTL_CACERT"] = P($"{folder}/ca.pem"),
            ["ETCDCTL_CERT"] = P($"{folder}/client.pem"),
            ["ETCDCTL_KEY"] = P($"{folder}/client-key.pem"),
            ["ETCDCTL_COMMAND_TIMEOUT"] = "60s",
            ["ETCDCTL_DIAL_TIMEOUT"] = "60s",
        },
    };

    /// <summary>Shows that pair, and takes any server.</summary>
    public HttpClient Http(string pair) => new(new SocketsHttpHandler
    {
        UseProxy = false,
        PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
        SslOptions = new SslClientAuthenticationOptions
        {
            ClientCertificates = [X509Certificate2.CreateFromPemFile(P($"{pair}.pem"), P($"{pair}-key.pem"))],
            RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null,
        },
    });

    public void Copy(string from, string to)
    {
        Directory.CreateDirectory(P(to));
        foreach (string file in Directory.GetFiles(P(from)))
            File.Copy(file, Path.Combine(P(to), Path.GetFileName(file)));
    }

    /// <returns>Its output.</returns>
    public static async Task<string> MustAsync(ToolInput settings, params string[] command)
    {
        ToolResult result = await Tool.RunAsync(settings, command);
        Assert.True(result.Code == 0, result.ToString());
        return result.Output;
    }

    public static async Task MustFailAsync(ToolInput settings, string text, params string[] command)
    {
        ToolResult result = await Tool.RunAsync(settings, command);
        Assert.True(result.Code != 0 && (result.Output + result.Complaint).Contains(text, StringComparison.Ordinal), result.ToString());
    }
}
