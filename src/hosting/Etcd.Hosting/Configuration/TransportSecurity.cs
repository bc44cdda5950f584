using Etcd.Tls;

namespace Etcd.Hosting.Configuration;

/// <summary>The TLS flags of one side: clients or peers. Empty texts and lists mean "not given".</summary>
internal sealed class TransportSecurity(TlsSide side)
{
    /// <summary>What the handshakes of this side read.</summary>
    public TlsSettings Settings { get; } = new() { Side = side, MinVersion = "TLS1.2" };

    /// <summary>Serve with a pair that is made on the first start.</summary>
    public bool AutoTls { get; set; }

    /// <summary>Replace the pair of <see cref="AutoTls"/> when it has expired or is damaged.</summary>
    public bool RenewsGeneratedPair { get; set; } = true;
}
