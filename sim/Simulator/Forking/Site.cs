using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;
using Member = Etcd.Server.Member;

namespace Etcd.Simulation.Forking;

/// <summary>The machines of one side of a fork, and a client that writes through all of them.</summary>
internal sealed class Site(string name)
{
    private static readonly byte[] s_put = new PutRequest { Key = KvCodec.Bytes("owner") }.ToByteArray();

    public string Name => name;

    public List<SimMember> Machines { get; } = [];

    /// <summary>How many puts were acknowledged, and how many a fence has rejected.</summary>
    public (int Taken, int Fenced) Puts { get; private set; }

    public void Boot() => Machines.ForEach(static machine => machine.Boot(TimeSpan.FromMilliseconds(machine.Chance.Between(1, 1000))));

    public void CutPower() => Machines.ForEach(static machine => machine.CutPower());

    public void Write()
    {
        foreach (SimMember machine in Machines)
        {
            if (machine.Running is { IsReady: true } member)
                machine.Process!.Soon("put", () => _ = PutAsync(member));
        }
    }

    private async Task PutAsync(Member member)
    {
        try
        {
            EtcdError? error = (await member.ProposeAsync(RequestKind.Put, s_put, Identity.None, CancellationToken.None)).Error;
            Puts = (Puts.Taken + (error is null ? 1 : 0), Puts.Fenced + (error == EtcdError.Fenced ? 1 : 0));
        }
        catch (EtcdException)
        {
            // The site has no leader at present.
        }
    }
}
