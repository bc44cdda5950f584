using System.Diagnostics;
using System.Net.NetworkInformation;
using System.Text;
using Xunit.Sdk;

namespace Etcd.TestKit;

/// <summary>Programs of other makers that tests compare ours with.</summary>
public static class RealTool
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);

    /// <summary>The path of a program. A test that needs one that is missing is skipped; where <c>CI=true</c>, it fails.</summary>
    /// <param name="name">The program.</param>
    /// <param name="package">The Debian package that has it.</param>
    public static string Require(string name, string package)
    {
        Tier.RequireSystem(name);
        foreach (string folder in (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':'))
        {
            string path = Path.Combine(folder, name);
            if (File.Exists(path))
                return path;
        }
        throw Missing($"{name} is not installed (Debian package {package})");
    }

    /// <summary>The path of a program of etcd 3.5 (etcd, etcdctl or etcdutl), which <c>./dev setup</c> unpacks beside the tree.</summary>
    public static string RequireEtcd35(string name) =>
        FindPeer($"etcd-3.5/usr/bin/{name}") ?? throw Missing($"{name} 3.5 is not unpacked in .peers (./dev setup)");

    /// <summary>The path of a program that <paramref name="installer"/> installs from conda-forge beside the tree.</summary>
    public static string RequireFromConda(string name, string package, string installer = "./dev setup") =>
        FindPeer($"{package}/bin/{name}") ?? throw Missing($"{package} is not installed in .peers ({installer}, which needs micromamba)");

    /// <summary>The path of a program that <c>./dev setup</c> installs from npm beside the tree.</summary>
    public static string RequireFromNpm(string name, string package) =>
        FindPeer($"{package}/node_modules/.bin/{name}") ?? throw Missing($"{package} is not installed in .peers (./dev setup)");

    /// <summary>The path of a file of Debian 13's Patroni, etcd3gw or vip-manager, which <c>./dev setup</c> unpacks.</summary>
    public static string RequireFromDebian13(string file) =>
        FindPeer($"trixie-consumers/{file}") ?? throw Missing($"{file} of Debian 13 is not unpacked in .peers (./dev setup)");

    /// <summary>The root directory with Debian 13's OpenSSL 3.5, its glibc and the other libraries of an image.</summary>
    public static string RequireOpenSsl35() => FindPeer("openssl-3.5/usr/bin/openssl") is { } program
        ? Path.GetFullPath("../../..", program)
        : throw Missing("OpenSSL 3.5 is not unpacked in .peers (./dev setup)");

    /// <summary>The folder of a library that <c>./dev setup</c> unpacks beside the tree.</summary>
    public static string RequireLibrary(string peer, string library) =>
        Path.Combine(Golden.Root, "../../.peers", peer) is var root && Directory.Exists(root)
            ? Path.GetFullPath("..", Path.GetFullPath(Directory.EnumerateFiles(root, library, SearchOption.AllDirectories).First()))
            : throw Missing($"{peer} is not unpacked in .peers (./dev setup --long)");

    /// <summary>For a test that the root of a user namespace can run too.</summary>
    public static void RequirePrivileges(string reason)
    {
        Tier.RequireSystem("root");
        if (!Environment.IsPrivilegedProcess)
            throw Missing(reason);
    }

    /// <summary>For a test that runs programs as other users. The root of a user namespace cannot do that.</summary>
    public static void RequireRoot()
    {
        Tier.RequireSystem("root");
        if (!Environment.IsPrivilegedProcess || File.ReadAllText("/proc/self/setgroups").Trim() == "deny")
            throw Missing("this test needs root");
    }

    /// <summary>For a test that listens on a wildcard address: it runs only where no other machine can connect.</summary>
    public static void RequirePrivateNetwork()
    {
        Tier.RequireSystem("a private network");
        if (NetworkInterface.GetAllNetworkInterfaces().Any(static one =>
            one.NetworkInterfaceType != NetworkInterfaceType.Loopback && one.GetIPProperties().UnicastAddresses.Count > 0))
        {
            throw Missing("this test needs a network namespace with only loopback, which ./dev test makes with unshare and ip");
        }
    }

    private static string? FindPeer(string file)
    {
        Tier.RequireSystem(file);
        for (DirectoryInfo? folder = new(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            string path = Path.Combine(folder.FullName, ".peers", file);
            if (File.Exists(path))
                return path;
        }
        return null;
    }

    internal static Exception Missing(string message) =>
        Environment.GetEnvironmentVariable("CI") == "true" ? new InvalidOperationException(message) : SkipException.ForSkip(message);

    /// <summary>Runs a program to its end.</summary>
    /// <param name="path">The program.</param>
    /// <param name="arguments">Each as it is, no shell.</param>
    /// <param name="input">Standard input.</param>
    /// <param name="directory">Working directory; null for the test's own.</param>
    /// <param name="environment">Added to the test's own.</param>
    /// <exception cref="TimeoutException">It ran for longer than the limit, by default a minute, and was killed.</exception>
    public static ToolResult Run(
        string path,
        IEnumerable<string> arguments,
        string input = "",
        string? directory = null,
        IReadOnlyDictionary<string, string>? environment = null,
        TimeSpan? limit = null)
    {
        Tier.RequireSystem(path);
        var start = new ProcessStartInfo(path, arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardInputEncoding = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false),
            WorkingDirectory = directory ?? "",
        };
        foreach ((string name, string value) in environment ?? new Dictionary<string, string>(StringComparer.Ordinal))
            start.Environment[name] = value;
        using Process process = Process.Start(start)!;
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        Task<string> error = process.StandardError.ReadToEndAsync();
        try
        {
            process.StandardInput.Write(input);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // It ended without reading its input, which is its right.
        }
        if (!process.WaitForExit(limit ?? s_limit))
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException($"{path} {string.Join(' ', start.ArgumentList)} did not end");
        }
        return new ToolResult(process.ExitCode, output.Result, error.Result);
    }
}

/// <summary>How a program ended and what it said.</summary>
public sealed record ToolResult(int ExitCode, string Output, string Error)
{
    /// <summary>This result, if the program succeeded.</summary>
    /// <exception cref="InvalidOperationException">It did not; the message has what it said.</exception>
    public ToolResult Succeeded() =>
        ExitCode == 0 ? this : throw new InvalidOperationException($"exit code {ExitCode}\n{Error}\n{Output}");
}
