using Etcd.Foundation.Files;
using Etcd.Protocol.Errors;
using Etcd.Server.Boot;
using Etcd.Server.Capabilities;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Store.Membership;

namespace Etcd.Server.V2;

/// <summary>Keeps the first v2 write out of data that Go's etcd 3.6 or later may have to open again, because those releases never start
/// after one. Thread-safe.</summary>
/// <remarks>Only a member's first start on Go's data can see where that came from. It leaves a mark, and members that join later learn
/// of it through <see cref="Feature.CameFromGo"/>.</remarks>
internal sealed class WayBack
{
    private static readonly EtcdError s_wouldClose = new(
        StatusCode.FailedPrecondition,
        "etcdserver: after a v2 write, Go's etcd 3.6 and later never start on this data again; "
        + "to allow that, start this member with --enable-v2");

    private readonly IFileSystem _files;
    private readonly MemberOptions _options;
    private readonly Cluster _cluster;
    private readonly ClusterCapabilities _capabilities;
    private volatile bool _cameFromGo;

    public WayBack(BootedMember booted, IFileSystem files, MemberOptions options, ClusterCapabilities capabilities)
    {
        (_files, _options, _cluster, _capabilities) = (files, options, booted.Rooms.Cluster, capabilities);
        _cameFromGo = files.FileExists(MarkPath);
        // A new or restored member has no checksums either, but it has had no leader.
        if (options.KeepsChecksums && !booted.HadNoLeader && _cluster.Current.Version >= ClusterVersion.V36
            && new DatabaseDamage(booted.Rooms.Backend).WereChecksumsNeverKept)
        {
            Mark();
        }
    }

    /// <summary>Whether a member of this cluster has run Go's etcd 3.6 or later.</summary>
    public bool CameFromGo => _cameFromGo;

    /// <summary>Why a store without v2 data must not get any; null if it may. Only Go's etcd or a cap keeps a cluster at
    /// version 3.6.</summary>
    public EtcdError? Rejection =>
        !_options.IsV2Explicit && (_cluster.Current.Version == ClusterVersion.V36 || _cameFromGo || IsKnownToOthers) ? s_wouldClose : null;

    private bool IsKnownToOthers => _capabilities.AnyHas(Feature.CameFromGo) || _capabilities.HasGoMemberFrom(ClusterVersion.V36);

    private string MarkPath => Path.Combine(_options.MemberDirectory, MemberLayout.CameFromGo);

    /// <summary>Remembers what the other members have said, because they may be replaced.</summary>
    public void Follow()
    {
        if (!_cameFromGo && IsKnownToOthers)
            Mark();
    }

    private void Mark()
    {
        _files.OpenFile(MarkPath, FileOpenMode.OpenOrCreate).Dispose();
        _files.SyncDirectory(_options.MemberDirectory);
        _cameFromGo = true;
    }
}
