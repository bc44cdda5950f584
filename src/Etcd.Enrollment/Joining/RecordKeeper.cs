using Etcd.Foundation.Logging;
using Etcd.Pki.Errors;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Store.Membership;

namespace Etcd.Enrollment.Joining;

/// <summary>Keeps the <see cref="MemberRecord"/> of a running member up to date. A member without one is left alone.</summary>
public sealed class RecordKeeper(IMember member, string peerCertificateFile, TimeProvider clock, Logger log)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(250);

    private readonly string _path = MemberRecord.PathBeside(peerCertificateFile);
    private string _written = "";
    private ClusterView? _seen;
    private bool _isFailing;

    /// <summary>The first member of a cluster, before it has served: <see cref="FoundAsync"/> must come first.</summary>
    public bool IsFounding => ReadStage() == MemberStage.Founding;

    /// <summary>Turns authentication on. The member is ready, and no client can reach it yet.</summary>
    /// <exception cref="BootException">It stays off.</exception>
    /// <exception cref="PkiException">The record cannot be written, so a later loss would look like a first start.</exception>
    public async Task FoundAsync(CancellationToken cancellationToken)
    {
        await RootAccount.CreateAsync(member, cancellationToken);
        Update();
        log.Info("authentication is on; root is identified by its certificate");
    }

    /// <summary>For a member that is ready. The first update is done when this returns, and the last one when the task ends.</summary>
    public async Task FollowAsync(CancellationToken stopping)
    {
        if (!File.Exists(_path))
            return;
        for (TryUpdate(); !stopping.IsCancellationRequested; TryUpdate())
            await Task.Delay(s_interval, clock, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private MemberStage? ReadStage()
    {
        try
        {
            MemberRecord? record = MemberRecord.Read(_path);
            _written = record?.ToText() ?? "";
            return record?.Stage;
        }
        catch (PkiException)
        {
            return null; // The start has warned of it.
        }
    }

    private void TryUpdate()
    {
        try
        {
            Update();
            _isFailing = false;
        }
        catch (PkiException failure)
        {
            if (!_isFailing)
            {
                log.Warn(
                    "cannot record this member's peers, which it needs to rejoin if it loses its data", LogField.Error(failure),
                    ("cure", $"let the server's user write to {Path.GetDirectoryName(_path)}"));
            }
            _isFailing = true;
        }
    }

    private void Update()
    {
        ClusterView cluster = member.Cluster.Current;
        if (ReferenceEquals(cluster, _seen))
            return;
        IEnumerable<StoredMember> others =
            cluster.Members.Where(other => other.Id != member.MemberId && (other.IsStarted || !other.IsLearner));
        var record = new MemberRecord(MemberStage.Running, member.MemberId, [.. others.SelectMany(static other => other.PeerUrls)]);
        if (record.ToText() != _written)
            record.Write(_path);
        (_seen, _written) = (cluster, record.ToText());
    }
}
