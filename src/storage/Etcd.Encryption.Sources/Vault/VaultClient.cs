using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Encryption.Sources.Files;
using Etcd.Foundation;
using Etcd.Foundation.Health;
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
        TokenFile = tokenFile is null ? null
            : new SecretFile(KeyPath.Resolve(tokenFile, environment), "Vault's token file", "check the path, and that Vault Agent runs")
            {
                Credential = KeyPath.CredentialIn(tokenFile),
            };
    }

    public Uri Address { get; }

    public SecretFile? TokenFile { get; }

    /// <summary>A proxy such as Vault Agent may add one.</summary>
    public bool HasToken => TokenFile is not null || Variable("VAULT_TOKEN").Length > 0;

    /// <summary>Of the certificate that the last call had; null without one.</summary>
    public Expiry? OwnCertificateExpiry { get; private set; }

    /// <summary>Of the CA in <c>VAULT_CACERT</c> that the last call relied on; null without one.</summary>
    public Expiry? CaExpiry { get; private set; }

    /// <inheritdoc cref="Call"/>
    public VaultResponse Get(string path, CancellationToken cancellationToken) => Call(path, body: null, cancellationToken);

    /// <inheritdoc cref="Call"/>
    public VaultResponse Post(string path, string field, string value, CancellationToken cancellationToken) => Call(
        path, JsonSerializer.SerializeToUtf8Bytes(new() { [field] = value }, VaultJson.Default.DictionaryStringString), cancellationToken);

    /// <summary>Repeats a call that meets a busy server or a cut connection, as Vault's own client does. No attempt begins after the
    /// timeout.</summary>
    /// <param name="path">Below <c>/v1/</c>.</param>
    /// <exception cref="KeyException">There is no response.</exception>
    private VaultResponse Call(string path, byte[]? body, CancellationToken cancellationToken)
    {
        long began = Stopwatch.GetTimestamp();
        for (int retry = 1; ; retry++)
        {
            try
            {
                VaultResponse response = CallOnce(path, body, cancellationToken);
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

    private VaultResponse CallOnce(string path, byte[]? body, CancellationToken cancellationToken)
    {
        string token = ReadToken();
        using SocketsHttpHandler handler = OutgoingHttp.NewHandler(ReadCas());
        handler.SslOptions.ClientCertificateContext = ReadOwnCertificate();
        WeakIdentity.Allow(handler.SslOptions);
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

    private HttpResponseMessage Send(HttpClient http, Uri url, string token, byte[]? body, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, url);
        if (body is not null)
            request.Content = new ByteArrayContent(body) { Headers = { ContentType = new("application/json") } };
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

    public string ReadToken()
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
            if (Variable(name) is not { Length: > 0 } path)
                return null;
            CertificatePool trusted = OutgoingHttp.ReadCas(path, SearchOption.AllDirectories);
            RemoteCertificateValidationCallback check = ServerCertificateCheck.By(trusted);
            return (sender, certificate, chain, errors) =>
            {
                X509Certificate2[] shown = [.. new[] { certificate }.OfType<X509Certificate2>(), .. chain?.ChainPolicy.ExtraStore ?? []];
                CaExpiry = trusted.EndOfIssuers(shown) is not { } end ? null : new("vault-ca", "a CA for Vault", new DateTimeOffset(end))
                {
                    Cause = $"it is in {name}={path}",
                    Fix = "add the CA of Vault's next certificate there; it is read at each call",
                };
                return check(sender, certificate, chain, errors);
            };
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
            if (ReadPem("VAULT_CLIENT_CERT") is not { } chain)
                return null;
            SslStreamCertificateContext own = KeyPair.Read(chain, ReadPem("VAULT_CLIENT_KEY") ?? chain, KeyProtection.None).Context;
            var end = new DateTimeOffset(own.IntermediateCertificates.Append(own.TargetCertificate).Min(static one => one.NotAfter));
            OwnCertificateExpiry = new("vault-client-certificate", "a client certificate for Vault", end)
            {
                Cause = $"it is in VAULT_CLIENT_CERT={Variable("VAULT_CLIENT_CERT")}",
                Fix = "issue it again and replace the files; they are read at each call",
            };
            return own;
        }
        catch (UnusableFileException failure)
        {
            throw Invalid.Key(
                $"cannot use the certificates for {this}: {failure.Message}",
                "VAULT_CLIENT_CERT and VAULT_CLIENT_KEY must name PEM files, and the key must be the certificate's", failure);
        }
    }

    private PemFile? ReadPem(string variable) => Variable(variable) is { Length: > 0 } path
        ? PemFile.OfClient(variable, path, new SecretFile(path, variable, "check the path").ReadText())
        : null;
}
