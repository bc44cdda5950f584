using System.Net.Sockets;
using System.Text;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcd.Hosting.Tests.Processes;

[SystemTest]
public sealed class FailedStartTests
{
    [Fact]
    public void Start_Fails_SystemdsLastStatusHasTheCause()
    {
        using var folder = new TempDirectory();
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint(folder.Combine("notify")));
        File.WriteAllText(folder.Combine("data"), "");

        RealTool.Run(
            "/usr/bin/env",
            [
                $"NOTIFY_SOCKET={folder.Combine("notify")}", EtcdProgram.Ours, $"--data-dir={folder.Combine("data")}",
                "--listen-client-urls=http://127.0.0.1:0", "--advertise-client-urls=http://127.0.0.1:1",
                "--listen-peer-urls=http://127.0.0.1:0",
            ]);

        (byte[] buffer, string last) = (new byte[4096], "");
        while (systemd.Available > 0)
            last = Encoding.UTF8.GetString(buffer, 0, systemd.Receive(buffer));
        Assert.StartsWith("STATUS=cannot start: cannot access data directory", last, StringComparison.Ordinal);
    }
}
