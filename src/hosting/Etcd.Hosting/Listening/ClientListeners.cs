using System.Net;
using Etcd.Api;
using Etcd.Grpc.Server;
using Etcd.Hosting.Configuration;
using Etcd.Http;
using Etcd.Tls;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Etcd.Hosting.Listening;

/// <summary>Opens what the listen URLs of clients and metrics say.</summary>
internal static class ClientListeners
{
    /// <summary>Adds every listener to the host, in the order of the URLs. URLs of one address share a listener: the first byte of a connection
    /// tells TLS from clear text.</summary>
    public static void AddTo(GrpcHost host, EtcdApi api, ServerOptions options, TlsPolicy tls)
    {
        api.Sessions.Descriptors = DescriptorBudget.OfProcess;
        // With HTTP on listeners of its own, the others serve only gRPC, so that requests of one kind cannot starve the other.
        bool isSplit = options.ListenClientHttpUrls.Count > 0;
        bool namesUsers = options.ClientTls.Settings.ClientCertAuth;
        ListenerRole clients = isSplit ? ListenerRole.GrpcOnly : api.Http.ForClients(servesGrpc: true);
        Add(options.ListenClientUrls, clients with { CertificateNamesUser = namesUsers, Ready = api.Ready }, ListenerKind.Client);
        Add(options.ListenClientHttpUrls, api.Http.ForClients(servesGrpc: false) with { CertificateNamesUser = namesUsers }, ListenerKind.Client);
        Add(options.ListenMetricsUrls, new ListenerRole(ServesGrpc: false, api.Http.HandleMetricsAsync) { IsForMonitoring = true }, ListenerKind.Metrics);

        void Add(IEnumerable<Uri> urls, ListenerRole role, ListenerKind kind)
        {
            foreach (IGrouping<EndPoint, Uri> address in urls.GroupBy(ListenAddress.Of))
            {
                bool isSecure = address.Any(TransportPolicies.IsSecure);
                bool isMixed = isSecure && !address.All(TransportPolicies.IsSecure);
                Action<ListenOptions>? secure = isSecure ? listener => tls.Secure(listener, kind, acceptsClearText: isMixed) : null;
                host.Listen(address.Key, role with { Connected = api.Sessions.Connected }, secure);
            }
        }
    }
}
