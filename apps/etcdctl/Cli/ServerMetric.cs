using System.Net.Security;
using Etcd.Certificates.Verifying;
using Etcd.Cli;
using Etcd.Client;
using Etcd.Doctor.Facts;
using Etcd.Foundation.Files;
using Etcd.Networking.Dialling;
using Etcd.Protocol.Monitoring;
using Etcdctl.Globals;

namespace Etcdctl.Cli;

/// <summary>Reads one number from a server's metrics page, which needs no log-in.</summary>
internal sealed class ServerMetric(string name)
{
    public static ServerMetric MemoryBytes { get; } = new("process_resident_memory_bytes");

    public static ServerMetric HasLeader { get; } = new("etcd_server_has_leader");

    /// <returns>Null if there is no page, or it does not have the number.</returns>
    /// <exception cref="ExitException">The page cannot be read.</exception>
    public async Task<double?> ReadAsync(
        string endpoint, SslClientAuthenticationOptions? tls, Terminal terminal, EtcdClient? client, CancellationToken cancellationToken)
    {
        MetricSamples page = await ReadPageAsync(endpoint, tls, terminal, client, cancellationToken);
        return page.All(name) is [var first, ..] ? first.Value : null;
    }

    /// <param name="client">Asks over gRPC if the endpoint does not serve the page.</param>
    /// <returns>Empty if the endpoint is a unix socket, and the client cannot ask.</returns>
    /// <exception cref="ExitException">The page cannot be read.</exception>
    public static async Task<MetricSamples> ReadPageAsync(
        string endpoint, SslClientAuthenticationOptions? tls, Terminal terminal, EtcdClient? client, CancellationToken cancellationToken)
    {
        try
        {
            return MetricSamples.Parse(await GetAsync(endpoint, "/metrics", tls, terminal, cancellationToken)
                ?? await AskAsync(endpoint, client, cancellationToken));
        }
        catch (ExitException)
        {
            if (await AskAsync(endpoint, client, cancellationToken) is { } page)
                return MetricSamples.Parse(page);
            throw;
        }
    }

    private static async Task<string?> AskAsync(string endpoint, EtcdClient? client, CancellationToken cancellationToken)
    {
        try
        {
            return client is null ? null
                : (await client.Maintenance.MetricsAsync(endpoint, new MetricsRequest(), cancellationToken)).Text.ToStringUtf8();
        }
        catch (EtcdClientException)
        {
            return null;
        }
    }

    /// <returns>Null if the endpoint is a unix socket.</returns>
    /// <exception cref="ExitException">The page cannot be read, or has the status of an error.</exception>
    public static async Task<string?> GetAsync(
        string endpoint, string path, SslClientAuthenticationOptions? tls, Terminal terminal, CancellationToken cancellationToken)
    {
        string address = endpoint.Contains("://", StringComparison.Ordinal) ? endpoint : $"{(tls is null ? "http" : "https")}://{endpoint}";
        address = address.Replace("://:", "://localhost:", StringComparison.Ordinal);
        if (!Uri.TryCreate(address, UriKind.Absolute, out Uri? server) || server is not { Scheme: "http" or "https", Host: not ("unix" or "unixs") })
            return null;
        using var http = new HttpClient(new SocketsHttpHandler
        {
            ConnectCallback = new Dialer { Proxy = ClientSettings.ProxyOf(terminal) }.OpenAsync,
            SslOptions = tls ?? ServerCertificateCheck.DefaultOptions(),
            UseProxy = false,
        });
        http.MaxResponseContentBufferSize = InputLimit.Response.MaxBytes;
        try
        {
            return await http.GetStringAsync(new Uri(server, path), cancellationToken);
        }
        catch (HttpRequestException problem)
        {
            throw new ExitException(ExitCode.Error, $"GET {address}{path}: {problem.GetBaseException().Message}");
        }
    }
}
