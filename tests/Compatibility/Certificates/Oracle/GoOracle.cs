using System.Diagnostics;
using System.Text.Json;
using Certificates.Generating;
using Etcd.TestKit;

namespace Certificates.Oracle;

/// <summary>What Go makes of a chain. The texts are errors, and are empty if it is accepted.</summary>
/// <param name="Names">The common name, the DNS names, and the addresses in hex, mapped to IPv6.</param>
/// <param name="ReadsTrusted">False if Go's etcd would not start with these CAs.</param>
/// <param name="Dial">What came of showing the chain to a port.</param>
internal sealed record GoVerdict(string Caller, string Server, string Bucket, string[] Names, bool ReadsTrusted, string Dial);

/// <summary>Builds and runs <c>oracle.go</c> with the newest Go. It needs only the standard library.</summary>
internal sealed class GoOracle : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly Process _process;

    public GoOracle()
    {
        string go = RealTool.RequireFromConda("go", "go"), program = _folder.Combine("oracle");
        string home = Path.GetFullPath(Path.Combine(Path.GetDirectoryName(go)!, ".."));
        string source = Path.Combine(Golden.Root, "../Compatibility/Certificates/Oracle/oracle.go");
        var build = new ProcessStartInfo(go, ["build", "-o", program, source])
        {
            UseShellExecute = false,
            RedirectStandardError = true,
            WorkingDirectory = _folder.Path,
            Environment =
            {
                ["GOTOOLCHAIN"] = "local", ["GOPROXY"] = "off", ["GOFLAGS"] = "", ["CGO_ENABLED"] = "0", ["GOPATH"] = _folder.Path,
                ["GOCACHE"] = Path.Combine(home, "cache"), ["XDG_CONFIG_HOME"] = Path.Combine(home, "settings"),
            },
        };
        // Go keeps this setting in a file.
        Directory.CreateDirectory(Path.Combine(home, "settings/go/telemetry"));
        File.WriteAllText(Path.Combine(home, "settings/go/telemetry/mode"), "off");
        using Process compiler = Process.Start(build)!;
        string errors = compiler.StandardError.ReadToEnd();
        compiler.WaitForExit();
        Assert.True(compiler.ExitCode == 0, errors);
        _process = Process.Start(new ProcessStartInfo(program)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { ["GODEBUG"] = "" },
        })!;
    }

    /// <param name="port">Where Go also calls with the chain; 0 for nowhere.</param>
    public GoVerdict Ask(Material material, int port)
    {
        Key key = material.Key;
        _process.StandardInput.WriteLine(JsonSerializer.Serialize(new
        {
            Sent = material.Sent.Select(static one => one.Bytes),
            Trusted = material.Trusted.Select(static one => one.Bytes),
            material.Plan.Host,
            Port = port,
            Key = key.Pkcs8(key.Traditional()),
            Tls12 = material.Plan.IsTls12,
        }));
        return JsonSerializer.Deserialize<GoVerdict>(_process.StandardOutput.ReadLine() ?? throw new IOException("the oracle has exited"))!;
    }

    public void Dispose()
    {
        _process.StandardInput.Close();
        _process.WaitForExit();
        _process.Dispose();
        _folder.Dispose();
    }
}
