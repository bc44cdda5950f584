using System.Net;
using Etcd.Certificates.Errors;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Encryption;
using Etcd.Enrollment;
using Etcd.Enrollment.Archiving;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Enrollment.Renewing;
using Etcd.Enrollment.Rotating;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Remedies;
using Etcd.Foundation.Threading;
using Etcd.Kubernetes;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Protocol.Joining;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Server.Lifecycle;
using Etcd.Server.Workers;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Network;
using Etcd.TestKit;

namespace Etcd.Simulation.Managed;

/// <summary>What a running member with <c>--ca-dir</c> serves on its ports.</summary>
internal sealed record ManagedLife(SimPorts Ports, ManagedServices Services, Admission Admission)
{
    public Member Member => Ports.Run.Member;

    public ManagedMember Managed => Services.Member;

    public Inviter Inviter => Services.Inviter;

    /// <summary>Clients are let in. The first member turns authentication on before that.</summary>
    public bool IsOpen => Ports.IsClientPortOpen;
}

/// <summary>The certificate files and join connections of a machine with <c>--ca-dir</c>. The files share the disk, and its faults, with
/// the data.</summary>
internal sealed class ManagedMachine : IRejoinCalls
{
    private readonly SimMember _machine;
    private readonly TimeSpan _lifetime;
    private readonly Dictionary<string, string> _texts = [];

    public ManagedMachine(SimMember machine, TimeSpan lifetime)
    {
        (_machine, _lifetime) = (machine, lifetime);
        machine.Started += _ =>
        {
            ManagedServices services = PodServices.ManagedPartOf(machine.Ports!.Services)!;
            Life = new ManagedLife(machine.Ports, services, NewAdmission(machine.Ports.Run, services.Admission));
        };
        machine.Ended += _ =>
        {
            Life = null;
            _texts.Clear();
        };
    }

    public static ClusterLayout Layout { get; } = new("/etc");

    /// <summary>Null while no member runs.</summary>
    public ManagedLife? Life { get; private set; }

    /// <summary>Of the last start.</summary>
    public KeyProtection Protection { get; private set; } = KeyProtection.None;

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

    /// <summary>The files as a command reads them, which has the operator's key.</summary>
    public static ManagedFiles OpenFiles(IFileSystem disk, Keyring keys, TimeProvider clock) =>
        new(disk) { Protection = KeyProtection.None with { Seal = new KeySeal(keys, isOn: false, clock) { MayBlock = true } } };

    /// <summary>For one start. A member that has an encryption key either seals its private keys or unseals them.</summary>
    public MemberPki PkiOn(IFileSystem disk, TimeProvider clock, Logger log)
    {
        var keys = new Keyring(_machine.KeySources(), random: _machine.Chance.Bytes);
        Protection = KeyProtection.None with { Seal = keys.IsEmpty ? null : new KeySeal(keys, _machine.Chance.Chance(8000), clock) };
        return new(Layout.AuthorityFolder, CertificatesOn(new ManagedFiles(disk) { Protection = Protection }), _lifetime, clock, log);
    }

    public IDeployment Deploy(IFileSystem disk, MemberOptions options, TimeProvider clock, Logger log) =>
        new ManagedDeployment(disk, options, PkiOn(disk, clock, log), this);

    public async Task<JoinResponse> AskAsync(
        IReadOnlyList<string> peerUrls, ClusterAuthority authority, JoinRequest request, CancellationToken cancellationToken)
    {
        string shown = Read(Layout.Peer("").Certificate);
        request.Time = _machine.Clock!.GetUtcNow().ToUnixTimeMilliseconds();
        JoinResponse? response = await SideCall.AskAsync(_machine, _machine.Chance.Pick(peerUrls), async target =>
            target.Managed!.Life is { } life && shown != ""
                ? await life.Admission.DecideAsync(request.Clone(), ParsedOnce.ReadOne(shown), new IPEndPoint(IPAddress.Loopback, 1))
                : null);
        return response is null ? throw new JoinException("no member responds", "wait", JoinResponse.Types.Outcome.Unavailable)
            : response.Outcome == JoinResponse.Types.Outcome.Accepted ? response
            : throw new JoinException(response.Error, response.Fix, response.Outcome);
    }

    /// <remarks>No simulated machine that rejoins has the address of another.</remarks>
    public Task<ulong?> IdentifyAsync(string peerUrl, ClusterAuthority authority, CancellationToken cancellationToken) =>
        Task.FromResult<ulong?>(null);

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

    /// <remarks>The checks of the TLS listener pass, because the simulator has no source addresses.</remarks>
    private Admission NewAdmission(MemberRun run, AdmissionOptions options) => new(run.Member, options, _machine.Clock!, Logger.None)
    {
        CheckPeerAsync = static (_, _) => Task.FromResult<Problem?>(null),
    };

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
