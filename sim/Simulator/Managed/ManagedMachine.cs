using Etcd.Enrollment;
using Etcd.Enrollment.Archiving;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Enrollment.Renewing;
using Etcd.Enrollment.Rotating;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Pki.Cluster;
using Etcd.Pki.Errors;
using Etcd.Pki.Managed;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Server.Workers;
using Etcd.Simulation.Cluster;

namespace Etcd.Simulation.Managed;

/// <summary>What a running member with <c>--ca-dir</c> serves on its ports.</summary>
internal sealed record ManagedLife(Member Member, ManagedMember Managed, Admission Admission, Inviter Inviter)
{
    /// <summary>Clients are let in. The first member turns authentication on before that.</summary>
    public bool IsOpen { get; set; }
}

/// <summary>Does for one machine what Etcd.Hosting does for a member with <c>--ca-dir</c>. Its files share the disk, and its faults,
/// with the data.</summary>
internal sealed class ManagedMachine
{
    private readonly SimMember _machine;
    private readonly TimeSpan _lifetime;
    private readonly Dictionary<string, string> _texts = [];

    public ManagedMachine(SimMember machine, TimeSpan lifetime)
    {
        (_machine, _lifetime) = (machine, lifetime);
        machine.Ended += _ =>
        {
            Life = null;
            _texts.Clear();
        };
    }

    public static ClusterLayout Layout { get; } = new("/etc");

    /// <summary>Null while no member runs.</summary>
    public ManagedLife? Life { get; private set; }

    public string PeerHost => new Uri(_machine.Options.PeerUrls[0]).Host;

    private static string RecordFile => MemberRecord.PathBeside(Layout.Peer("").Certificate);

    /// <summary>The files that <c>etcd init</c> and <c>etcd join</c> write, without the settings.</summary>
    public void SetUp(ClusterAuthority authority, MemberRecord record, TimeProvider clock)
    {
        var files = new ManagedFiles(_machine.Disk);
        AuthorityFolder.Write(Layout.AuthorityFolder, authority, files);
        CertificatesOn(files).Ensure(new CertificateIssuer(authority, _lifetime, clock), record.Id);
        record.Write(RecordFile, files);
    }

    /// <param name="options">Gets the id and the peers of the record, as from <see cref="ManagedStart"/>, which does not run here.</param>
    public async Task<Member> StartAsync(
        IFileSystem disk, MemberOptions options, PostOffer post, TimeProvider clock, Logger log, Func<Task<Member>> startAsync)
    {
        var files = new ManagedFiles(disk);
        if (MemberRecord.Read(RecordFile, files) is { Stage: not MemberStage.Founding } known)
        {
            IEnumerable<string> others = known.Peers.Select(static (url, i) => $"peer{i}={url}");
            options.InitialCluster = string.Join(',', others.Append($"{options.Name}={options.PeerUrls[0]}"));
            (options.JoinExisting, options.AssignedId) = (true, known.Id);
        }
        MemberCertificates certificates = CertificatesOn(files);
        var keeper = new CertificateKeeper(Layout.AuthorityFolder, certificates, _lifetime, clock, log);
        var jobs = new Jobs(clock, log);
        keeper.Start(new Lifetime(), jobs);
        options.Archive.Setup = new SetupSource(keeper, static () => new ClusterSettings()).Describe;

        Member member = await startAsync();
        var setup = new AdmissionOptions(Layout.AuthorityFolder, _lifetime, options.MaxLearners);
        Life = new ManagedLife(
            member,
            new ManagedMember(new Lifetime(), jobs, keeper, member, post, clock, log),
            new Admission(member, setup with { Files = files }, clock, log),
            new Inviter(member, Layout.AuthorityFolder, clock) { Files = files });
        _ = OpenAsync(Life, jobs, new RecordKeeper(member, certificates.Peer.CertificateFile, clock, log) { Files = files });
        return member;
    }

    /// <summary>A file as a handshake would find it now; empty if the power has just failed.</summary>
    public string Read(string path)
    {
        try
        {
            return _texts.TryGetValue(path, out string? text) ? text : _texts[path] = new ManagedFiles(_machine.Disk).ReadText(path);
        }
        catch (PkiException)
        {
            return "";
        }
    }

    /// <summary>The member opens or replaces a file.</summary>
    public void Used(string path) => _texts.Remove(path);

    private async Task OpenAsync(ManagedLife life, Jobs jobs, RecordKeeper record)
    {
        life.IsOpen = !record.IsFounding;
        await life.Member.Ready.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (!life.Member.IsReady)
            return;
        try
        {
            if (!life.IsOpen)
                await record.FoundAsync(CancellationToken.None);
            life.IsOpen = true;
            record.Start(new Lifetime(), jobs);
        }
        catch (Exception failure) when (failure is BootException or PkiException)
        {
            _machine.Restart();
        }
    }

    private MemberCertificates CertificatesOn(ManagedFiles files)
    {
        var certificates = MemberCertificates.InLayout(Layout, "", [_machine.Name], [PeerHost]);
        return certificates with
        {
            Server = certificates.Server with { Name = _machine.Name, Files = files },
            Peer = certificates.Peer with { Name = _machine.Name, Files = files },
        };
    }
}
