namespace Etcd.Certificates.Names;

/// <summary>The certificates that kubeadm makes for etcd. They last a year, and <c>kubeadm upgrade</c> does not renew them for an etcd
/// that it skips (docs/deploy/kubeadm.md#renew-the-certificates).</summary>
public static class Kubeadm
{
    /// <summary>The subject of their CA.</summary>
    public const string Ca = "CN=etcd-ca";

    /// <summary>A command line for the node.</summary>
    public const string Renew =
        "kubeadm certs renew etcd-server && kubeadm certs renew etcd-peer && kubeadm certs renew etcd-healthcheck-client";
}
