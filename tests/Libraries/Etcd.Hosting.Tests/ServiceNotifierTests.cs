using System.Net.Sockets;
using System.Text;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Systemd;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

/// <summary>A socket of the test stands where systemd's is.</summary>
public sealed class ServiceNotifierTests : IDisposable
{
    private readonly TempDirectory _folder;
    private readonly Socket _socket;

    public ServiceNotifierTests()
    {
        OsKind.Linux.Require("systemd's sockets");
        _folder = new TempDirectory();
        _socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { ReceiveTimeout = 10_000 };
    }

    public void Dispose()
    {
        _socket.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void States_AreSent_ToFilesAndAbstractNames(bool isAbstract)
    {
        string name = isAbstract ? $"@etcd-test-{Guid.NewGuid():N}" : _folder.Combine("notify");
        _socket.Bind(new UnixDomainSocketEndPoint(isAbstract ? '\0' + name[1..] : name));
        var notifier = new ServiceNotifier(Environment(name), TimeProvider.System, Logger.None);
        notifier.Ready();
        notifier.Stopping();
        Assert.StartsWith("READY=1\n", Receive(), StringComparison.Ordinal);
        Assert.StartsWith("STOPPING=1\n", Receive(), StringComparison.Ordinal);
    }

    /// <summary>A pulse that stands still is not reported as life.</summary>
    [Fact]
    public async Task Watchdog_OnlyWhileThePulseMoves_IsFed()
    {
        string name = _folder.Combine("notify");
        _socket.Bind(new UnixDomainSocketEndPoint(name));
        Dictionary<string, string> environment = Environment(name);
        environment["WATCHDOG_USEC"] = "20000";
        var notifier = new ServiceNotifier(environment, TimeProvider.System, Logger.None);
        using var stopping = new CancellationTokenSource();
        int asked = 0;
        // Moves twice, then stands still until it has been asked ten times.
        Task watching = notifier.WatchAsync(
            () =>
            {
                if (++asked == 10)
                    stopping.Cancel();
                return Math.Min(asked, 2);
            },
            stopping.Token);
        await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        notifier.Stopping();
        Assert.Equal("WATCHDOG=1", Receive());
        Assert.Equal("WATCHDOG=1", Receive());
        Assert.StartsWith("STOPPING=1", Receive(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("60", null, "WATCHDOG_USEC=60000000")]
    [InlineData("60", "90000000", "STOPPING=1")]
    [InlineData("0", null, "STOPPING=1")]
    [InlineData("soon", null, "STOPPING=1")]
    public async Task Watchdog_IsRequested_UnlessTheUnitHasOneOrItIsOff(string requested, string? ofTheUnit, string first)
    {
        string name = _folder.Combine("notify");
        _socket.Bind(new UnixDomainSocketEndPoint(name));
        Dictionary<string, string> environment = Environment(name);
        environment["REQUEST_WATCHDOG_SEC"] = requested;
        if (ofTheUnit is not null)
            environment["WATCHDOG_USEC"] = ofTheUnit;
        var notifier = new ServiceNotifier(environment, TimeProvider.System, Logger.None);

        await Task.WhenAny(notifier.WatchAsync(static () => 0, new CancellationToken(canceled: true)));
        notifier.Stopping();

        Assert.Equal(first, Receive().Split('\n')[0]);
    }

    [Fact]
    public async Task WithoutSystemd_NothingHappens()
    {
        var notifier = new ServiceNotifier(new Dictionary<string, string>(StringComparer.Ordinal), TimeProvider.System, Logger.None);
        notifier.Ready();
        await notifier.WatchAsync(static () => 0, CancellationToken.None);
    }

    private static Dictionary<string, string> Environment(string socket) => new(StringComparer.Ordinal) { ["NOTIFY_SOCKET"] = socket };

    private string Receive()
    {
        byte[] buffer = new byte[1024];
        return Encoding.UTF8.GetString(buffer, 0, _socket.Receive(buffer));
    }
}
