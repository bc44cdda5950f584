using System.Diagnostics;
using System.Net.NetworkInformation;
using Consumers.Scenario;
using Etcd.TestKit;

namespace Consumers.Programs;

/// <summary>vip-manager holds a virtual address while the leader key names its host, and follows each change of the key.</summary>
/// <remarks>The key changes only after a stage, so its watch is idle through compaction and restarts.</remarks>
internal sealed class VipManager : DaemonConsumer
{
    private const string Key = "/service/vip/leader";

    private static readonly TimeSpan s_followLimit = TimeSpan.FromSeconds(30);
    private static int s_count;

    private readonly string _program = RealTool.RequireFromDebian13("usr/bin/vip-manager");
    private readonly string _ip = RealTool.Require("ip", "iproute2");
    private readonly int _number = Interlocked.Increment(ref s_count);

    public override string Name => "vip-manager";

    private string Address => $"127.1.0.{_number}";

    /// <summary>A bridge that leads nowhere, because vip-manager rejects the loopback device.</summary>
    private string Link => $"vip{_number}";

    public override async Task CheckAfterStageAsync(string stage)
    {
        await MoveLeaderAsync(isHere: false);
        await MoveLeaderAsync(isHere: true);
    }

    public override void Dispose()
    {
        base.Dispose();
        RealTool.Run(_ip, ["link", "delete", Link]);
    }

    protected override async Task StartAsync()
    {
        RealTool.Run(_ip, ["link", "add", Link, "up", "type", "bridge"]).Succeeded();
        await Cluster.Root.Kv.PutAsync(Key, "here");
        Launch(
            _program, $"--ip={Address} --netmask=32 --interface={Link} --trigger-key={Key} --trigger-value=here",
            $"--dcs-type=etcd --dcs-endpoints={string.Join(',', Cluster.Urls)} --etcd-ca-file={Cluster.CaFile}",
            $"--etcd-cert-file={Cluster.Pair.Cert} --etcd-key-file={Cluster.Pair.Key}",
            Cluster.HasPassword ? $"--etcd-user={Cluster.User} --etcd-password={Cluster.Password}" : "");
    }

    protected override Task<bool> TryWhileRunningAsync(int number)
    {
        bool holds = HoldsAddress();
        Assert.True(holds || number == 0, "it has dropped the address");
        return Task.FromResult(holds);
    }

    private bool HoldsAddress() => NetworkInterface.GetAllNetworkInterfaces()
        .SelectMany(static link => link.GetIPProperties().UnicastAddresses).Any(own => own.Address.ToString() == Address);

    private async Task MoveLeaderAsync(bool isHere)
    {
        await Cluster.Root.Kv.PutAsync(Key, isHere ? "here" : "elsewhere");
        for (var waited = Stopwatch.StartNew(); HoldsAddress() != isHere; await Task.Delay(100))
            Assert.True(waited.Elapsed < s_followLimit, "the address does not follow the leader key");
    }
}
