using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Text.Json;
using Etcd.Cryptography.Certificates;
using Etcd.Encryption.Sources.Files;
using Etcd.Foundation;
using Etcd.Networking.Dialling;

namespace Etcd.Encryption.Sources.Vault;

/// <summary>Calls Vault as its own variables say. Calls are rare, so each reads token and certificates anew and has its own
/// connection.</summary>
internal sealed class VaultClient
{
    private const int MostRedirects = 3, MostResponseBytes = 64 * 1024;

    private readonly Func<string, string?> _environment;
    private readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);
    private readonly int _maxRetries = 2;

    public VaultClient(Func<string, string?> environment, string? tokenFile)
    {
        _environment = environment;
        const string Example = "set VAULT_ADDR=https://HOST:8200";
        if (Variable("VAULT_ADDR") is not { Length: > 0 } text)
            throw Invalid.Key("the encryption key is in Vault, and VAULT_ADDR is not set", Example);
        if (!Uri.TryCreate(text.TrimEnd('/') + "/", UriKind.Absolute, out Uri? address) || address.Scheme is not ("http" or "https"))
            throw Invalid.Key("VAULT_ADDR is not an http or https URL", Example);
        Address = address;
        if (Variable("VAULT_CLIENT_TIMEOUT") is { Length: > 0 } limit
            && !(GoDuration.TryParse(char.IsAsciiDigit(limit[^1]) ? limit + "s" : limit, out _timeout) && _timeout.TotalHours is > 0 and <= 1))
        {
            throw Invalid.Key($"VAULT_CLIENT_TIMEOUT={limit} is not a duration of up to 1h", "set VAULT_CLIENT_TIMEOUT=10s");
        }
        if (int.TryParse(Variable("VAULT_MAX_RETRIES"), CultureInfo.InvariantCulture, out int count))
            _maxRetries = count;
        TokenFile = tokenFile is null ? null : new SecretFile(tokenFile, "Vault's token file", "check the path, and that Vault Agent runs");
    }

    public Uri Address { get; }

    public SecretFile? TokenFile { get; }

    /// <summary>A proxy such as Vault Agent may add one.</summary>
    public bool HasToken => TokenFile is not null || Variable("VAULT_TOKEN").Length > 0;

    /// <summary>Repeats a call that meets a busy server or a cut connection, as Vault's own client does. No attempt begins after the
    /// timeout.</summary>
    /// <param name="path">Below <c>/v1/</c>.</param>
    /// <exception cref="KeyException">There is no response.</exception>
    public VaultResponse Post(string path, string field, string value, CancellationToken cancellationToken)
    {
        long began = Stopwatch.GetTimestamp();
        for (int retry = 1; ; retry++)
        {
            try
            {
                VaultResponse response = PostOnce(path, field, value, cancellationToken);
                if (!response.IsBusy || !TryPause(retry, response.RetryAfter))
                    return response;
            }
            catch (KeyException failure) when (failure.InnerException is HttpRequestException { InnerException: IOException } cut
                && OutgoingHttp.TlsProblemIn(cut) is null)
            {
                if (!TryPause(retry, asked: null))
                    throw;
            }
        }

        bool TryPause(int retry, TimeSpan? asked)
        {
            TimeSpan pause = asked ?? TimeSpan.FromSeconds(retry);
            if (retry > _maxRetries || Stopwatch.GetElapsedTime(began) + pause >= _timeout)
                return false;
            cancellationToken.WaitHandle.WaitOne(pause);
            cancellationToken.ThrowIfCancellationRequested();
            return true;
        }
    }

    public override string ToString() => $"Vault at {Address.Scheme}://{Address.Authority}";

    private VaultResponse PostOnce(string path, string field, string value, CancellationToken cancellationToken)
    {
        string token = ReadToken();
        byte[] body = JsonSerializer.SerializeToUtf8Bytes(new() { [field] = value }, VaultJson.Default.DictionaryStringString);
        using SocketsHttpHandler handler = OutgoingHttp.NewHandler(ReadCas());
        handler.SslOptions.ClientCertificateContext = ReadOwnCertificate();
        using var http = new HttpClient(handler) { Timeout = _timeout, MaxResponseContentBufferSize = MostResponseBytes };
        var url = new Uri(Address, "v1/" + path);
        for (int redirects = 0; ; redirects++)
        {
            using HttpResponseMessage response = Send(http, url, token, body, cancellationToken);
            if (response is not { StatusCode: HttpStatusCode.TemporaryRedirect, Headers.Location: { } next })
            {
                var parsed = VaultResponse.Parse((int)response.StatusCode, response.Content.ReadAsStream(cancellationToken), token);
                return parsed with { RetryAfter = response.Headers.RetryAfter?.Delta };
            }
            url = new Uri(url, next);
            if (url.Scheme != "https")
            {
                throw Invalid.Key(
                    $"{this} redirects to {url.Scheme}://{url.Authority}, which would get the token unencrypted",
                    "give Vault's nodes an https api_addr, or set VAULT_ADDR to the active node");
            }
            if (redirects == MostRedirects)
                throw new KeyException(KeyError.Unavailable, $"{this} keeps redirecting", "check that it has an active node: vault status");
        }
    }

    private string Variable(string name) => _environment(name)?.Trim() ?? "";

    private HttpResponseMessage Send(HttpClient http, Uri url, string token, byte[] body, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, url) { Content = new ByteArrayContent(body) };
        request.Content.Headers.ContentType = new("application/json");
        AddHeader(request, "X-Vault-Request", "true");
        AddHeader(request, "X-Vault-Token", token);
        AddHeader(request, "X-Vault-Namespace", Variable("VAULT_NAMESPACE"));
        try
        {
            return http.Send(request, cancellationToken);
        }
        catch (HttpRequestException failure) when (failure.InnerException is AuthenticationException tls)
        {
            throw Invalid.Key(
                $"no TLS connection to {this}: {tls.GetBaseException().Message}",
                "check VAULT_ADDR, and set VAULT_CACERT to the certificate of Vault's CA", failure);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            string reason = failure is OperationCanceledException
                ? $"does not respond within {GoDuration.Format(_timeout)}"
                : OutgoingHttp.TlsProblemIn(failure) is { } alert ? $"rejects the TLS connection: {alert}"
                : $"cannot be reached: {failure.GetBaseException().Message}";
            throw new KeyException(
                KeyError.Unavailable, $"{this} {reason}",
                "check it with vault status; if it demands a client certificate, set VAULT_CLIENT_CERT and VAULT_CLIENT_KEY", failure);
        }
    }

    private static void AddHeader(HttpRequestMessage request, string name, string value)
    {
        if (value.AsSpan().ContainsAnyExceptInRange('!', '~'))
            throw Invalid.Key($"the value for {name} has spaces, line breaks or characters that are not ASCII", "give nothing but the value");
        if (value.Length > 0)
            request.Headers.Add(name, value);
    }

    private string ReadToken()
    {
        if (TokenFile is null)
            return Variable("VAULT_TOKEN");
        // Vault Agent writes the file only when it has logged in, which may be after this member started.
        return File.Exists(TokenFile.Path) && TokenFile.ReadText() is { Length: > 0 } token
            ? token
            : throw new KeyException(KeyError.Unavailable, $"{TokenFile} is missing or empty", "check the path, and that Vault Agent runs");
    }

    /// <returns>Null to trust the CAs of this machine.</returns>
    private RemoteCertificateValidationCallback? ReadCas()
    {
        string name = Variable("VAULT_CACERT").Length > 0 ? "VAULT_CACERT" : "VAULT_CAPATH";
        try
        {
            return Variable(name) is { Length: > 0 } path
                ? ServerCertificateCheck.By(OutgoingHttp.ReadCas(path, SearchOption.AllDirectories))
                : null;
        }
        catch (AuthenticationException failure)
        {
            throw Invalid.Key(
                $"cannot use {name}: {failure.Message}", "set VAULT_CACERT to a PEM file with Vault's CA that this user may read", failure);
        }
    }

    private SslStreamCertificateContext? ReadOwnCertificate()
    {
        try
        {
            return ReadPem("VAULT_CLIENT_CERT") is { } chain ? OwnCertificate.FromPem(chain, ReadPem("VAULT_CLIENT_KEY") ?? chain) : null;
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            throw Invalid.Key(
                $"cannot use the certificates for {this}: {failure.Message}",
                "VAULT_CLIENT_CERT and VAULT_CLIENT_KEY must name PEM files, and the key must be the certificate's", failure);
        }
    }

    private string? ReadPem(string variable) =>
        Variable(variable) is { Length: > 0 } path ? new SecretFile(path, variable, "check the path").ReadText() : null;
}
