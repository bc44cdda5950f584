using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Files;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Client;
using Etcd.Doctor.Facts;
using Etcd.Pki.Cluster;
using Etcdctl.Cli;
using Etcdctl.Globals;

namespace Etcdctl.Pki;

/// <summary>Asks the members which clients have not switched to the new CA of a rotation.</summary>
internal static class OldCallers
{
    /// <returns>One warning for each such client, and for each member that cannot tell.</returns>
    public static async Task<IReadOnlyList<string>> FindAsync(Invocation invocation, ClusterLayout layout)
    {
        (string newCa, (string Name, string Endpoint)[] members) = PkiCommands.Guard(() =>
        {
            using X509Certificate2 next = CertificateReader.ReadOne(InputFile.ReadText(layout.NextAuthority.Certificate));
            return (SubjectName.FromDer(next.SubjectName).CommonName, FolderMembers.Find(invocation.Globals, layout));
        });
        string[][] found =
            await Task.WhenAll(members.Select(member => AskAsync(invocation, member.Endpoint, FolderMembers.TlsOf(layout), newCa)));
        return [.. found.SelectMany(static warnings => warnings).Distinct(StringComparer.Ordinal)];
    }

    private static async Task<string[]> AskAsync(Invocation invocation, string endpoint, SslClientAuthenticationOptions? tls, string newCa)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(invocation.Interrupted);
        limit.CancelAfter(invocation.Globals.Duration("command-timeout"));
        string problem;
        try
        {
            using var client = new EtcdClient(
                new EtcdClientOptions { Endpoints = [endpoint], Tls = tls, Proxy = ClientSettings.ProxyOf(invocation.Terminal) });
            // This very connection is listed, so a member without any such line does not keep the list.
            MetricSamples page = await ServerMetric.ReadPageAsync(endpoint, tls, invocation.Terminal, client, limit.Token);
            MetricSample[] callers = [.. page.All("etcd_tls_caller_info").Where(static caller => caller.Label("side") == "client")];
            if (callers.Length > 0)
            {
                return [.. callers
                    .Where(caller =>
                        caller.Label("issuer") != newCa && !caller.Label("issuer").StartsWith("etcd peer CA", StringComparison.Ordinal))
                    .Select(static caller => $"{GoString.Quote(caller.Label("common_name"))} at {caller.Label("address")} still uses a "
                        + $"certificate from {GoString.Quote(caller.Label("issuer"))}: give it the new one and restart it "
                        + "before the members get the ca.pem of stage 3")];
            }
            problem = "it does not list its callers (Go's etcd does not)";
        }
        catch (Exception failed) when (failed is ExitException or FormatException or OperationCanceledException
            && !invocation.Interrupted.IsCancellationRequested)
        {
            problem = failed is OperationCanceledException ? "no response in time" : failed.Message;
        }
        return [$"cannot tell which callers of {endpoint} still use the old CA: {problem}. --endpoints names other addresses"];
    }
}
