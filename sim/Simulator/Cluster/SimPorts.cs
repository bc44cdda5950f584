using Etcd.Api;
using Etcd.Protocol.Certificates;
using Etcd.Server;
using Etcd.Server.Lifecycle;
using Etcd.Server.Peers;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Network;

namespace Etcd.Simulation.Cluster;

/// <summary>The ports of one run of a member, on the virtual network.</summary>
internal sealed class SimPorts(MemberRun run, PeerPort port, PeerLine line) : IPorts
{
    public MemberRun Run => run;

    public PeerPort Port => port;

    /// <summary>Made at the first call of a client.</summary>
    public EtcdApi? Api { get; set; }

    public ApiOptions? ApiOptions { get; set; }

    /// <summary>The requests that wait for their last response.</summary>
    public HashSet<SimCall> OpenCalls { get; } = [];

    /// <summary>Gives the settings what the machine has for this run: threads and keys.</summary>
    public required Func<MemberOptions, MemberOptions> Complete { get; init; }

    public required Action<SimPorts> PeerPortOpened { get; init; }

    /// <summary>Called when the member has stopped in order.</summary>
    public required Action Closed { get; init; }

    /// <summary>Called when an orderly stop has handed the leadership over.</summary>
    public required Action Resigned { get; init; }

    public PortServices Services { get; private set; } = PortServices.None;

    public bool IsClientPortOpen { get; private set; }

    /// <summary>The start is complete.</summary>
    public bool HasServed { get; private set; }

    public Task<MemberSurroundings> ReserveAsync(MemberOptions setup)
    {
        run.Lifetime.OnStop(Closed);
        return Task.FromResult(new MemberSurroundings(Complete(setup), new PeerLinks(port, line), new SimObserver()));
    }

    public Task<bool> LeadsToPeerPortAsync(string url) => Task.FromResult(port.IsAt(url));

    public Task OpenPeerPortAsync(PortServices services)
    {
        Services = services;
        run.Lifetime.OnStop(() => IsClientPortOpen = false);
        run.Lifetime.OnStop(Resigned);
        run.Lifetime.AwaitOnStop(run.Member.ResignAsync);
        PeerPortOpened(this);
        return Task.CompletedTask;
    }

    public Task OpenClientPortAsync()
    {
        IsClientPortOpen = true;
        return Task.CompletedTask;
    }

    public void ReportServing() => HasServed = true;

    public Task DrainClientsAsync()
    {
        IsClientPortOpen = false;
        return Task.CompletedTask;
    }

    public Task<AuthorityReport?> OfferAuthorityAsync(string peerUrl, AuthorityOffer offer, CancellationToken cancellationToken) =>
        line.OfferAsync(peerUrl, offer, cancellationToken);
}
