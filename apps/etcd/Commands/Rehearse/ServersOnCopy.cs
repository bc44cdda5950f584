using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text.Json;
using Etcd.Doctor.Facts;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Restore;
using Etcd.Store.Membership;

namespace Etcd.App.Commands.Rehearse;

/// <summary>What a server said about itself when it served the copy.</summary>
/// <param name="MemoryBytes">Without the cache of its files.</param>
internal sealed record Served(MemberFacts Facts, TimeSpan StartTime, long MemoryBytes)
{
    public string Version => Facts.Metrics.Label("etcd_server_version", "server_version");
}

/// <summary>Starts servers on the copy, as the only member of a new cluster.</summary>
/// <remarks>They know no peer, get none of the member's variables, and listen only on Unix sockets in the private folder.</remarks>
internal sealed class ServersOnCopy
{
    private const string Name = "rehearsal", ClientSocket = "localhost:1", PeerUrl = "unix://localhost:2";

    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(15), s_pause = TimeSpan.FromMilliseconds(50);

    private readonly ScratchFolder _scratch;
    private readonly string[] _flags;

    /// <param name="database">It is moved.</param>
    public ServersOnCopy(ScratchFolder scratch, string database, long quotaBytes)
    {
        _scratch = scratch;
        var member = new StoredMember(1) { Name = Name, PeerUrls = [PeerUrl] };
        LoneMember.Restore(RealFileSystem.Instance, database, scratch.Combine("data"), member);
        _flags =
        [
            $"--name={Name}", "--data-dir=data", $"--listen-peer-urls={PeerUrl}", $"--initial-advertise-peer-urls={PeerUrl}",
            $"--listen-client-urls=unix://{ClientSocket}", $"--advertise-client-urls=unix://{ClientSocket}", "--enable-grpc-gateway=false",
            $"--quota-backend-bytes={quotaBytes}", "--logger=zap", "--log-level=error",
        ];
    }

    public string Database => MemberFolders.Of(_scratch.Combine("data")).Database;

    /// <summary>Waits until the program serves, and stops it as systemd would.</summary>
    /// <returns>What it served, or why it did not.</returns>
    public async Task<(Served? Served, string Failure)> RunAsync(string program)
    {
        ProcessStartInfo start = Programs.Prepare(program, _flags);
        start.WorkingDirectory = _scratch.Root;
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        foreach (string name in start.Environment.Keys.Except(["PATH", "DOTNET_ROOT"]).ToArray())
            start.Environment.Remove(name);
        // Go's 3.4 starts on other processors than x86 only with this.
        start.Environment["ETCD_UNSUPPORTED_ARCH"] = RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant();
        try
        {
            using Process server = Process.Start(start)!;
            server.BeginOutputReadLine();
            Task<string> log = server.StandardError.ReadToEndAsync(_scratch.Cancellation);
            Served? served = await ServeAndStopAsync(server);
            return (served, served is null ? $"exit code {server.ExitCode}: {ReasonIn(await log)}" : "");
        }
        catch (Win32Exception failure)
        {
            return (null, new Win32Exception(failure.NativeErrorCode).Message);
        }
        catch (OperationCanceledException) when (!_scratch.Cancellation.IsCancellationRequested)
        {
            return (null, $"it has not started and stopped within {s_limit.TotalMinutes} minutes");
        }
    }

    /// <summary>The other fields of a log line may hold keys.</summary>
    private static string ReasonIn(string log)
    {
        string[] lines = log.Split('\n');
        try
        {
            using var line = JsonDocument.Parse(lines.LastOrDefault(static each => each.StartsWith('{')) ?? "");
            return string.Join(
                ": ", line.RootElement.EnumerateObject().Where(one => one.Name is "msg" or "error").Select(one => one.Value));
        }
        catch (JsonException)
        {
            return lines[0];
        }
    }

    private static long MemoryOf(Process server) => 1024 * File.ReadLines($"/proc/{server.Id}/status")
        .Select(static line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
        .Sum(static words => words is ["RssAnon:", var size, _] ? long.Parse(size, CultureInfo.InvariantCulture) : 0);

    /// <returns>Null if it has exited.</returns>
    private static async Task<Served?> WaitUntilServingAsync(Process server, CancellationToken cancellationToken)
    {
        long began = Stopwatch.GetTimestamp();
        // The folder's own path may be too long for a socket.
        var address = new UnixDomainSocketEndPoint($"/proc/{server.Id}/cwd/{ClientSocket}");
        using var handler = new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, token) => ConnectAsync(address, token) };
        using var http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        for (; !server.HasExited; await Task.Delay(s_pause, cancellationToken))
        {
            try
            {
                await http.GetStringAsync(new Uri("http://localhost/health"), cancellationToken);
                byte[] metrics = await http.GetByteArrayAsync(new Uri("http://localhost/metrics"), cancellationToken);
                var facts = new MemberFacts { Endpoint = "", Metrics = MetricSamples.Parse(metrics) };
                return new Served(facts, Stopwatch.GetElapsedTime(began), MemoryOf(server));
            }
            catch (HttpRequestException)
            {
                // It does not listen yet, or has not elected itself.
            }
        }
        return null;
    }

    private static async ValueTask<Stream> ConnectAsync(UnixDomainSocketEndPoint address, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(address, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task<Served?> ServeAndStopAsync(Process server)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(_scratch.Cancellation);
        patience.CancelAfter(s_limit);
        try
        {
            using var guard = new OrphanGuard(server);
            if (await WaitUntilServingAsync(server, patience.Token) is not { } served)
                return null;
            Signals.AskToEnd(server);
            await server.WaitForExitAsync(patience.Token);
            return served;
        }
        finally
        {
            server.Kill(entireProcessTree: true);
            await server.WaitForExitAsync(CancellationToken.None);
        }
    }
}
