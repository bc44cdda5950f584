using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Listening;
using Etcd.Networking.Dialling;
using Etcd.Networking.Dns;
using Etcd.Server.Boot;
using Etcd.Tls;

namespace Etcd.Hosting.Discovery;

/// <summary>Finds the client URLs of a cluster in DNS: records of <c>_etcd-client-ssl._tcp.DOMAIN</c> and <c>_etcd-client._tcp.DOMAIN</c>.</summary>
internal sealed class ClientSrvDiscovery(ClientSrvOptions options, Func<string, IReadOnlyList<SrvTarget>> lookup, Logger log)
{
    private static readonly TimeSpan s_dialLimit = TimeSpan.FromSeconds(5);

    /// <returns>Empty without a domain, and if none of the servers found may be used.</returns>
    /// <exception cref="BootException">Neither name has records, or the CA file is none.</exception>
    public async Task<IReadOnlyList<DiscoveredClientUrl>> FindAsync(CancellationToken cancellationToken)
    {
        if (options.Domain.Length == 0)
            return [];
        string suffix = options.Service.Length > 0 ? "-" + options.Service : "";
        List<DiscoveredClientUrl> found = [];
        string? secureProblem = await LookUpAsync($"_etcd-client-ssl{suffix}._tcp.{options.Domain}", "https", found, cancellationToken);
        string? clearProblem = await LookUpAsync($"_etcd-client{suffix}._tcp.{options.Domain}", "http", found, cancellationToken);
        if (secureProblem is not null && clearProblem is not null)
        {
            throw new BootException(
                $"dns lookup errors: {secureProblem} and {clearProblem}",
                $"publish an SRV record of _etcd-client-ssl{suffix}._tcp.{options.Domain} (or _etcd-client{suffix} without TLS) for each member, with its host name and client port");
        }
        log.Info("discovered cluster from SRV", ("srv-server", options.Domain), ("endpoints", found.Select(static url => url.Url)));
        return options.AcceptsInsecure ? found : await ValidateAsync(found, cancellationToken);
    }

    private async Task<string?> LookUpAsync(string name, string scheme, List<DiscoveredClientUrl> found, CancellationToken cancellationToken)
    {
        try
        {
            found.AddRange((await Task.Run(() => lookup(name), cancellationToken)).Select(record => new DiscoveredClientUrl(scheme, record)));
            return null;
        }
        catch (DnsLookupException failure)
        {
            return failure.Message;
        }
    }

    private async Task<IReadOnlyList<DiscoveredClientUrl>> ValidateAsync(List<DiscoveredClientUrl> found, CancellationToken cancellationToken)
    {
        log.Info("validating discovered SRV endpoints", ("srv-server", options.Domain));
        using TlsPolicy tls = TransportPolicies.LoadOne(new TlsSettings { TrustedCaFile = options.TrustedCaFile }, log);
        List<DiscoveredClientUrl> valid = [];
        foreach (DiscoveredClientUrl url in found)
        {
            if (await RefuseAsync(url, tls, cancellationToken) is not { } problem)
                valid.Add(url);
            else
                log.Warn("failed to validate discovered endpoints", ("srv-server", options.Domain), ("endpoint", url.Url), ("error", problem));
        }
        log.Info("using validated discovered SRV endpoints", ("srv-server", options.Domain), ("endpoints", valid.Select(static url => url.Url)));
        return valid;
    }

    /// <returns>Null if the endpoint may be used.</returns>
    private async Task<string?> RefuseAsync(DiscoveredClientUrl url, TlsPolicy tls, CancellationToken cancellationToken)
    {
        if (url.Scheme != "https")
            return "it is insecure; --insecure-discovery accepts it";
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(s_dialLimit);
        try
        {
            using Socket socket = await Dialer.Default.ConnectAsync(new DnsEndPoint(url.Record.Target, url.Record.Port), limit.Token);
            // Compat: without a CA, etcd is content with a server that listens. With one, it is too; we look at the certificate.
            return options.TrustedCaFile.Length == 0 || await HasGoodCertificateAsync(socket, url.Record.Target, tls, limit.Token) ? null : "its certificate does not pass --trusted-ca-file";
        }
        catch (SocketException problem)
        {
            return problem.Message;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return "i/o timeout";
        }
    }

    /// <summary>Whether the certificate is good for the host or for the whole domain.</summary>
    private async Task<bool> HasGoodCertificateAsync(Socket socket, string host, TlsPolicy tls, CancellationToken cancellationToken)
    {
        bool isGood = false;
        SslClientAuthenticationOptions forHost = tls.ClientOptions(host), forDomain = tls.ClientOptions(options.Domain);
        RemoteCertificateValidationCallback judgeHost = forHost.RemoteCertificateValidationCallback!, judgeDomain = forDomain.RemoteCertificateValidationCallback!;
        forHost.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
            isGood = judgeHost(sender, certificate, chain, errors) || judgeDomain(sender, certificate, chain, errors);
        await using var stream = new SslStream(new NetworkStream(socket));
        try
        {
            await stream.AuthenticateAsClientAsync(forHost, cancellationToken);
        }
        catch (Exception problem) when (problem is AuthenticationException or IOException)
        {
            // It may want a certificate of ours, which only clients have. What counts is its own.
        }
        return isGood;
    }
}

/// <summary>A client URL from an SRV record.</summary>
/// <param name="Scheme"><c>https</c> for records of the <c>-ssl</c> service, else <c>http</c>.</param>
internal sealed record DiscoveredClientUrl(string Scheme, SrvTarget Record)
{
    public string Url => $"{Scheme}://{Record.Target}:{Record.Port}";
}
