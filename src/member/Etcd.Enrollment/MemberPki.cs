using Etcd.Enrollment.Archiving;
using Etcd.Enrollment.Joining;
using Etcd.Enrollment.Renewing;
using Etcd.Enrollment.Sealing;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Server.Lifecycle;
using Google.Protobuf;

namespace Etcd.Enrollment;

/// <summary>The managed certificates of a member with <c>--ca-dir</c>, and their part in its lifecycle. Machines and pods share
/// it.</summary>
internal sealed record MemberPki(string CaDirectory, MemberCertificates Certificates, TimeSpan Lifetime, TimeProvider Clock, Logger Log)
{
    /// <summary>Of the present run, from <see cref="StartRenewing"/> on.</summary>
    private CertificateKeeper? _keeper;

    /// <summary>Of the present run; null unless it seals its keys.</summary>
    private MemberKeyFiles? _sealed;

    /// <inheritdoc cref="AdmissionOptions.ReadSettings"/>
    public Func<ClusterSettings> ReadSharedSettings { get; init; } = static () => new();

    /// <summary>The keys of the audit log and of tokens, as far as the member may seal them.</summary>
    public IReadOnlyList<string> OtherKeyFiles { get; init; } = [];

    /// <summary>Further flags for the <c>etcd join</c> that an invitation prints.</summary>
    public string JoinFlags { get; init; } = "";

    /// <summary>The member's setting.</summary>
    public string TlsMaxVersion { get; init; } = "";

    /// <summary>Null without a folder for root, and on a simulated disk.</summary>
    public RootKeyLink? RootLink { get; init; }

    /// <summary>The first step of each start.</summary>
    /// <inheritdoc cref="SealedStart.RunAsync" path="/exception"/>
    public Task OpenKeysAsync(MemberRun run) => new SealedStart(this).RunAsync(run.Stopping);

    /// <summary>Brings the certificates up to date before anything reads them, and keeps them so during the run.</summary>
    /// <returns>The settings, with an archive that also keeps the CAs.</returns>
    /// <exception cref="BootException">The folder of the CAs does not exist. After any other failure the member runs with the
    /// certificates that it has.</exception>
    public MemberOptions StartRenewing(MemberRun run, IFileSystem files, MemberOptions options)
    {
        CheckFolder(files, CaDirectory);
        CertificateKeeper keeper = _keeper =
            new CertificateKeeper(CaDirectory, Certificates, Lifetime, Clock, Log.For("pki")) { TlsMaxVersion = TlsMaxVersion };
        keeper.Start(run.Lifetime, run.Jobs);
        _sealed = Certificates.Files.Protection.Seals ? new MemberKeyFiles(this) : null;
        return options with
        {
            Archive = options.Archive with { Setup = new SetupSource(keeper, ReadSharedSettings).Describe },
            FindCertificateFailure = () => keeper.Failure?.ToString(),
            ResealKeys = _sealed is null ? null : _sealed.Reseal,
        };
    }

    /// <summary>Creates the services for the ports of a member that runs.</summary>
    public ManagedServices Attach(MemberRun run)
    {
        _sealed?.Declare(run.Member.Health);
        var inviter = new Inviter(run.Member, CaDirectory, Clock) { Files = Certificates.Files, JoinFlags = JoinFlags };
        var admission = new AdmissionOptions(CaDirectory, Lifetime, run.Options.MaxLearners)
        {
            Files = Certificates.Files,
            ReadSettings = () =>
                ReadSharedSettings() with { WrappedKey = ByteString.CopyFrom((run.Options.Keys.Current?.Header ?? default).Span) },
        };
        var managed = new ManagedMember(run.Lifetime, run.Jobs, _keeper!, run.Member, run.Ports.OfferAuthorityAsync, Clock, Log);
        return new ManagedServices(managed, inviter, admission);
    }

    /// <exception cref="BootException">The folder does not exist.</exception>
    public static void CheckFolder(IFileSystem files, string folder)
    {
        if (files.DirectoryExists(folder))
            return;
        throw files is RealFileSystem && AccessProblem.FindForReading(folder) is { } closed
            ? new BootException(
                $"cannot reach --ca-dir {folder}: {closed.Reason}",
                ShellLine.Of($"chgrp {closed.User} {closed.Path:path} && chmod g+x {closed.Path:path}"))
            : new BootException($"--ca-dir {folder} is not a folder", "copy that folder from another member, or correct --ca-dir");
    }
}
