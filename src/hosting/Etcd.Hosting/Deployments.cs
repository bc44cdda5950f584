using Etcd.Enrollment;
using Etcd.Enrollment.Joining;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Hosting.Certificates;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Listening;
using Etcd.Hosting.Pods;
using Etcd.Kubernetes;
using Etcd.Kubernetes.Api;
using Etcd.Kubernetes.Starting;
using Etcd.Server.Boot;
using Etcd.Server.Lifecycle;

namespace Etcd.Hosting;

/// <summary>Chooses a member's deployment by its settings, and connects it to the real disk, clock and network.</summary>
internal static class Deployments
{
    /// <param name="server">Ends when the last run has.</param>
    /// <exception cref="BootException">The member needs the Kubernetes API, and does not run in a pod.</exception>
    public static IDeployment Choose(ServerOptions options, Lifetime server, Logger log)
    {
        if (options.Pod.IsOn)
        {
            IKubernetes? kubernetes = options.Pod.Kubernetes
                ?? (options.Pod.ListsPods ? null : new KubernetesApi(server.Own(ApiConnection.OfThisPod())));
            return OfPod(options, kubernetes, new PodCalls(options, log), new BackupSources(options), log);
        }
        if (KeeperSetup.PkiOf(options, log) is not { } pki)
            return new PlainDeployment(options.Member);
        var calls = new RejoinCalls(pki.Certificates.Peer, PeerSide.SourceOf(options), TimeProvider.System);
        return new ManagedDeployment(RealFileSystem.Instance, options.Member, pki, calls) { UpdatesEndpoints = true };
    }

    public static PodDeployment OfPod(ServerOptions options, IKubernetes? kubernetes, IPodCalls calls, IBackupSources backups, Logger log)
    {
        log = log.For("statefulset");
        return new(new StatefulSet(options.Member, kubernetes), calls, RealFileSystem.Instance, options.Member, TimeProvider.System, log)
        {
            Pki = KeeperSetup.PkiOf(options, log),
            ChecksClientCertificates = options.ClientTls.Settings.ClientCertAuth,
            RootPassword = options.Pod.RootPassword,
            Backups = backups,
            Namespace = ApiConnection.FindOwnNamespace(options.Member.Name),
            SeparatesCopy = options.Pod.SeparatesCopy,
        };
    }
}
