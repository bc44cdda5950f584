using Etcd.Doctor.Facts;
using Etcd.Protocol.Security;

namespace Etcd.Doctor.Security;

/// <summary>Clients or peers: both have the same TLS flags, and the same rules.</summary>
/// <param name="Prefix">Of the flags.</param>
internal sealed record Side(string Name, string Prefix)
{
    public static Side Client { get; } = new("client", "");

    public static Side Peer { get; } = new("peer", "peer-");

    public TlsFacts Of(SecurityFactsResponse report) => this == Peer ? report.Peer : report.Client;

    public IReadOnlyList<ListenerFacts> Of(InspectedMember member) => this == Peer ? member.PeerListeners : member.ClientListeners;

    public string Flag(string name) => $"--{Prefix}{name}";

    public Setting Setting(string name, string value) =>
        new(Prefix + name, value) { ConfigKey = name, ConfigSection = $"{Name}-transport-security" };
}
