namespace Etcd.Tls;

/// <summary>Who calls at a listener.</summary>
public enum ListenerKind
{
    Client,

    /// <summary>Callers must connect from an address in their certificate (docs/formats/peer.md#addresses-in-certificates).</summary>
    Peer,

    /// <summary>As <see cref="Peer"/>.</summary>
    Metrics,

    /// <summary>Compat: Go's v2 proxy checks the addresses of its clients as <see cref="Peer"/> does.</summary>
    V2Proxy,
}
