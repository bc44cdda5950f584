using Etcd.Foundation;
using static Etcd.Doctor.Security.Observation;

namespace Etcd.Doctor.Security.Rules;

/// <summary>Items about the program's code and about other programs. They are listed so that a reviewer finds every id.</summary>
internal static class ElsewhereRules
{
    private const string Manifests = "/etc/kubernetes/manifests", ApiServer = "it is a setting of the Kubernetes API server";

    public static IEnumerable<Rule> All =>
    [
        new(
            "known-defects", "The server does not have the defects that Trail of Bits found in etcd 3.4.3",
            ["TOB-ETCD-006", "TOB-ETCD-007", "TOB-ETCD-009", "TOB-ETCD-010", "TOB-ETCD-011", "TOB-ETCD-013", "TOB-ETCD-014"],
            static cluster => cluster.Each(static member => member.Report is not null || member.Member.IsOurs
                ? Passed("it runs this server, which has none of them")
                : NotChecked("its code cannot be seen from outside"))),
        Unseen(
            "gateway", "A gateway verifies its endpoints and does not forward to itself",
            ["TOB-ETCD-001", "TOB-ETCD-002", "TOB-ETCD-004", "TOB-ETCD-005"],
            "a gateway is a process of its own, which members do not know"),
        Unseen(
            "pod-manifest", "The manifest of etcd's pod has mode 600 and belongs to root:root", ["CIS 1.1.7", "CIS 1.1.8"],
            "a member cannot see its manifest", $"stat -c '%a %U:%G' {Manifests}/etcd.yaml"),
        Unseen(
            "apiserver-tls", "The API server reaches etcd with a certificate and verifies it",
            ["CIS 1.2.23", "CIS 1.2.26", "V-242429", "V-242430", "V-242431"],
            ApiServer, $"grep -E -e '--etcd-(certfile|keyfile|cafile)' {Manifests}/kube-apiserver.yaml"),
        Unseen(
            "apiserver-encryption", "The API server encrypts secrets before it stores them", ["CIS 1.2.27", "CIS 1.2.28", "V-274882"],
            ApiServer, ShellLine.Of($"grep -e --encryption-provider-config {Manifests}/kube-apiserver.yaml")),
    ];

    private static Rule Unseen(string id, string title, string[] references, string why, string? look = null) =>
        new(id, title, references, _ =>
            [NotChecked(why, look is null ? null : new Fix("under kubeadm, look on a control plane node", look))]);
}
