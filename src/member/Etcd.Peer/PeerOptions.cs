using System.Net;
using Etcd.Networking.Sockets;
using Etcd.Server;
using Etcd.Tls;

namespace Etcd.Peer;

/// <summary>How a member talks to the others. Times are etcd's unless said otherwise.</summary>
/// <remarks>Flags put their values here directly (<c>ServerOptions.Peer</c> of Etcd.Hosting).</remarks>
public sealed record PeerOptions
{
    /// <summary>Sent to other members, and compared with what they support.</summary>
    public string ServerVersion { get; init; } = MemberOptions.ServerVersion;

    /// <summary>Limit for connecting to a member: 1 s + election timeout.</summary>
    public TimeSpan DialTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>A connection on which nothing arrives for so long is given up (<c>--raft-read-timeout</c>). Streams carry a
    /// heartbeat of their own at least three times within it.</summary>
    public TimeSpan ReadTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>A connection that takes nothing for so long is given up (<c>--raft-write-timeout</c>).</summary>
    public TimeSpan WriteTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Between two attempts to open a stream.</summary>
    public TimeSpan RedialInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Between two probes of a member's round-trip time and clock.</summary>
    public TimeSpan ProbeInterval { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>A snapshot of which nothing could be sent for so long is given up. Ours; etcd gives up after the write timeout, but
    /// a receiver's disk may pause longer.</summary>
    public TimeSpan SnapshotStallTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Limit from the end of a snapshot's upload to its answer, in which the receiver syncs its disk. Ours; etcd: 5 s.</summary>
    public TimeSpan SnapshotAnswerTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Connections to the peer listener at a time. Ours; etcd has no limit.</summary>
    public int MaxConnections { get; init; } = 4096;

    /// <summary>A member that responds and opens no stream for so long is taken as unable to reach this one.</summary>
    public TimeSpan UnreachedTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Has the addresses of the listeners; null if they were not taken in advance.</summary>
    public ListenSockets? Sockets { get; init; }

    /// <summary>Where connections to other members come from; null: the system chooses.</summary>
    public IPAddress? LocalAddress { get; init; }

    /// <summary>Without <see cref="LocalAddress"/>: the host name from whose address connections come, if that reaches the other.</summary>
    public string? LocalName { get; init; }

    /// <summary>How members with <c>https</c> and <c>unixs</c> URLs are dialled; null: without a client certificate.
    /// Not disposed here.</summary>
    public TlsPolicy? Tls { get; init; }
}
