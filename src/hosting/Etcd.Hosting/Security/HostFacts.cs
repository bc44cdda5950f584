using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Names;
using Etcd.Cryptography;
using Etcd.Foundation.Platform;
using Etcd.Foundation.Remedies;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Hosting.Listening;
using Etcd.Pki.Cluster;
using Etcd.Protocol.Security;
using Etcd.Tls;

namespace Etcd.Hosting.Security;

/// <summary>The part of a member's security facts that its host knows: flags, listeners, certificates and files.</summary>
internal sealed class HostFacts(ServerOptions options, TransportPolicies policies)
{
    public void AddTo(SecurityFactsResponse facts)
    {
        facts.Process = DescribeProcess();
        facts.Client = Describe(policies.Client, options.ClientTls, options.ListenClientUrls.Concat(options.ListenClientHttpUrls));
        facts.Client.ListenUrls.AddRange(options.Pod.PasswordUrls.Select(EndpointUrls.Print));
        facts.Client.RequiresCertificate &= options.Pod.PasswordUrls.Count == 0;
        facts.HasHttpListeners = options.ListenClientHttpUrls.Count + options.Pod.PasswordUrls.Count > 0;
        facts.Peer = Describe(policies.Peer, options.PeerTls, options.ListenPeerUrls);
        facts.WeakCipherSuites.AddRange(policies.Client.WeakCipherSuites);
        facts.Files.AddRange(MemberFiles.Describe(options, [policies.Client.Settings, policies.Peer.Settings]));
        facts.Disk = new DiskSecrets(options).Describe([policies.Client.Settings, policies.Peer.Settings]);
    }

    private ProcessFacts DescribeProcess() => new()
    {
        User = FileStatus.CurrentUser,
        ConfigFile = options.ConfigFile.Length > 0 ? Path.GetFullPath(options.ConfigFile) : "",
        OpensslVersion = OpenSslLibrary.Version?.ToString() ?? "",
        IsOutsideLinux = !Os.IsLinux,
        MlDsaProblem = KeyTypes.FindMlDsaProblem(options.TlsMaxVersion),
        IsPackagedService = options.OwnsProcess && SystemdService.RunsThisProcess,
        Flags =
        {
            // Known names only: a secret value may begin with a dash, too.
            Environment.GetCommandLineArgs().Where(static argument => argument.StartsWith('-'))
                .Select(static argument => FlagTable.Find(argument.TrimStart('-').Split('=')[0])?.Name).OfType<string>(),
        },
    };

    private static TlsFacts Describe(TlsPolicy policy, TransportSecurity flags, IEnumerable<Uri> urls) => new()
    {
        ListenUrls = { urls.Select(EndpointUrls.Print) },
        CertFile = policy.Settings.CertFile,
        TrustedCaFile = policy.Settings.TrustedCaFile,
        ClientCertAuth = flags.Settings.ClientCertAuth,
        AutoTls = flags.AutoTls,
        SkipsAddressCheck = flags.Settings.SkipsClientSanVerification,
        AllowedNames = { policy.Settings.AllowedCommonNames, policy.Settings.AllowedHostnames },
        IsGenerated = policy.Settings.IsSelfSigned,
        RequiresCertificate = policy.Settings.DemandsClientCertificate,
        AcceptsPostQuantum = policy.AcceptsPostQuantum(),
        Certificates = { policy.OwnCertificates.Where(static one => one.Kind == "own").Select(static one => Describe(one.Certificate)) },
        Authorities = { policy.OwnCertificates.Where(static one => one.Kind == "ca").Select(static one => Describe(one.Certificate)) },
    };

    private static LoadedCertificate Describe(X509Certificate2 certificate) => new()
    {
        CommonName = DistinguishedNames.CommonNameOf(certificate.SubjectName.RawData),
        Subject = certificate.Subject,
        Issuer = certificate.Issuer,
        NotAfter = new DateTimeOffset(certificate.NotAfter).ToUnixTimeSeconds(),
        PublicKeySha256 = Convert.ToHexStringLower(Digest.Sha256(certificate.PublicKey.ExportSubjectPublicKeyInfo())),
    };
}
