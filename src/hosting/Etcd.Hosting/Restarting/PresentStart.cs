using Etcd.Foundation.Platform;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Listening;
using Etcd.Server;
using Etcd.Tls;

namespace Etcd.Hosting.Restarting;

/// <summary>What a running member remembers of its own start, and another process cannot know.</summary>
/// <param name="peerTls">As that start has loaded it.</param>
internal sealed class PresentStart(ServerOptions options, TlsPolicy peerTls, IMember member)
{
    private readonly (ulong, ulong)?[] _folders = FoldersOf(options);

    public ServerOptions Options { get; } = options;

    public IMember Member => member;

    public bool HasPeers => member.Cluster.Current.Members.Count > 1;

    /// <summary>Members may each have a CA or an allowed name of their own, and then reject their own certificate.</summary>
    public bool AcceptedItself { get; } = peerTls.CheckOwnCertificate() is null;

    /// <summary>Behind a proxy, or with an advertised URL that is out of date, a certificate for another name works.</summary>
    public bool HadItsPeerName { get; } = TransportPolicies.FindWrongPeerName(options, peerTls) is null;

    /// <summary>A member goes on writing to files that were deleted, or that a mount hides.</summary>
    public bool UsesFoldersOf(ServerOptions next) => FoldersOf(next).SequenceEqual(_folders);

    private static (ulong, ulong)?[] FoldersOf(ServerOptions options) =>
        [FileStatus.IdentityOf(options.Member.SnapDirectory), FileStatus.IdentityOf(options.Member.LogDirectory)];
}
