using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Cfssl.Server;
using Cfssl.Signing;
using Cfssl.Store;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;
using Etcd.Networking;
using Etcd.Pki.Bundles;
using Etcd.Pki.Revocation;
using Etcd.Pki.Signing;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Cfssl.Commands;

/// <summary><c>cfssl serve</c>: the HTTP API.</summary>
internal sealed class ServeCommand : ICfsslCommand
{
    public string Name => "serve";

    public string Summary => "set up a HTTP server that handles cfssl requests";

    public IReadOnlyList<string> Synopsis =>
    [
        "serve [-address address] [-port port] [-ca cert] [-ca-key key] [-config file] [-db-config file] [-disable endpoint[,endpoint]]",
        "serve … [-tls-cert cert] [-tls-key key] [-mutual-tls-ca ca] [-mutual-tls-cn regex] [-min-tls-version version]",
        "serve … [-ca-bundle file] [-int-bundle file] [-int-dir dir] [-responder cert] [-responder-key key] [-remote server]",
    ];

    public IReadOnlyList<string> Flags =>
    [
        "address", "port", "min-tls-version", "ca", "ca-key", "ca-bundle", "int-bundle", "int-dir", "metadata", "remote", "config", "responder",
        "allow-expired-ca",
        "responder-key", "tls-key", "tls-cert", "mutual-tls-ca", "mutual-tls-cn", "tls-remote-ca", "mutual-tls-client-cert",
        "mutual-tls-client-key", "db-config", "disable", "pkcs11-module", "pkcs11-token", "pkcs11-pin", "pkcs11-label",
    ];

    public async Task RunAsync(CommandContext context)
    {
        if (context.Arguments.Count > 0)
            throw new PkiException("argument is provided but not defined; please refer to the usage by flag -h");
        CfsslOptions options = context.Options;
        CertificateDatabase? database = IssueRecorder.Database(options);
        context.Log.Info("Initializing signer");
        var services = new ApiServices(
            options,
            Try<ISigner>(
                context, "couldn't initialize signer", () => SignerFactory.Create(context, IssueRecorder.For(database), isServer: true)),
            options.Responder.Length == 0 ? null : Try<OcspSigner>(context, "couldn't initialize ocsp signer", () => OcspSignerFactory.Create(context)),
            CreateBundler(context),
            database,
            context.Console.Clock,
            context.Log);
        var server = new ApiServer(services);
        bool isHttps = options.TlsCertificate.Length > 0 && options.TlsKey.Length > 0;
        bool isMutual = isHttps && options.MutualTlsCa.Length > 0;
        string greeting = isMutual ? "Now listening with mutual TLS on https://" : isHttps ? "Now listening on https://" : "Now listening on ";
        var listener = new WebListener(options.Address, options.Port, isHttps ? CreateHttps(options) : null);
        RequestDelegate handler = isMutual && options.MutualTlsCommonName.Length > 0 ? OnlyNames(context, server.HandleAsync) : server.HandleAsync;
        await listener.RunAsync(WithoutWebPages(handler, options.Address), address => context.Log.Info(greeting + address), context.Cancellation);
    }

    /// <summary>Whoever reaches this server gets certificates, and a browser lends its place in the network to any page.</summary>
    private static RequestDelegate WithoutWebPages(RequestDelegate next, string ownName) => http =>
    {
        var browser = new BrowserRequest(name => http.Request.Headers[name]);
        bool isRebound = browser.IsFromBrowser && !http.Request.IsHttps
            && BrowserRequest.IsForeignName(new HostString(http.Request.Headers.Host.ToString()).Host, [ownName]);
        if (!browser.IsFromOtherSite && !isRebound)
            return next(http);
        http.Response.StatusCode = StatusCodes.Status403Forbidden;
        return http.Response.WriteAsync(
            "Pages of other sites are rejected. In a browser, use TLS, an IP address, or the name in -address.\n", http.RequestAborted);
    };

    private static T? Try<T>(CommandContext context, string failure, Func<T> create)
        where T : class
    {
        try
        {
            return create();
        }
        catch (PkiException error)
        {
            context.Log.Warning($"{failure}: {error.Line}");
            return null;
        }
    }

    private static Bundler? CreateBundler(CommandContext context)
    {
        CfsslOptions options = context.Options;
        if (options.CaBundle.Length == 0 || options.IntermediateBundle.Length == 0)
            return null;
        return Try(context, "couldn't initialize bundler", () => Bundler.Load(
            options.CaBundle, options.IntermediateBundle, options.IntermediateDirectory, context.Console.Clock, context.Log));
    }

    private static HttpsConnectionAdapterOptions CreateHttps(CfsslOptions options)
    {
        SslStreamCertificateContext own = SignerFactory.ReadPair("-tls", options.TlsCertificate, options.TlsKey);
        var https = new HttpsConnectionAdapterOptions
        {
            // Kestrel demands a certificate or a selector, and would build a chain of its own for either.
            ServerCertificateSelector = (_, _) => own.TargetCertificate,
            OnAuthenticate = (_, tls) => (tls.ServerCertificateSelectionCallback, tls.ServerCertificateContext) = (null, own),
            SslProtocols = ParseMinimum(options.MinTlsVersion),
        };
        if (options.MutualTlsCa.Length == 0)
            return https;
        CertificatePool authorities = ReadAuthorities(options.MutualTlsCa);
        https.ClientCertificateMode = ClientCertificateMode.RequireCertificate;
        https.ClientCertificateValidation = (certificate, chain, _) => IsFrom(authorities, certificate, chain);
        return https;
    }

    private static CertificatePool ReadAuthorities(string path)
    {
        try
        {
            return new CertificatePool(CertificateReader.ReadAll(InputFile.ReadText(path)));
        }
        catch (PkiException error)
        {
            throw new PkiException($"failed to load mutual TLS CA file: {error.Message}", error.Fix);
        }
    }

    private static bool IsFrom(CertificatePool authorities, X509Certificate2 certificate, X509Chain? presented) => ChainVerifier.Verify(
        certificate.RawDataMemory, new CertificatePool(presented?.ChainPolicy.ExtraStore ?? []), authorities, ChainVerifier.ClientUsage, host: null, DateTime.UtcNow).Refusal is null;

    private static RequestDelegate OnlyNames(CommandContext context, RequestDelegate next)
    {
        string pattern = context.Options.MutualTlsCommonName;
        Regex allowed;
        try
        {
            allowed = new Regex(pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (Exception error) when (error is ArgumentException or NotSupportedException)
        {
            throw new PkiException($"malformed CN regex: {error.Message}", "-mutual-tls-cn is a regular expression");
        }
        return async http =>
        {
            string name = http.Connection.ClientCertificate is { } certificate ? CertificateNames.Of(certificate).CommonName : "";
            if (allowed.IsMatch(name))
            {
                await next(http);
                return;
            }
            context.Log.Warning($"Rejected client cert CN \"{name}\" does not match regex {pattern}");
            http.Response.StatusCode = StatusCodes.Status403Forbidden;
            http.Response.ContentType = "text/plain; charset=utf-8";
            await http.Response.WriteAsync("Invalid CN\n", http.RequestAborted);
        };
    }

#pragma warning disable SYSLIB0039, CA5397 // TLS 1.0 and 1.1 only for those who ask for them by name.
    private static SslProtocols ParseMinimum(string version) => version switch
    {
        "" or "1.2" => SslProtocols.Tls12 | SslProtocols.Tls13,
        "1.3" when !SystemCryptography.Current.HasTls13 => throw new PkiException(
            $"-min-tls-version allows only TLS 1.3, which a server cannot offer on {SystemCryptography.Current.Name}",
            "remove -min-tls-version to use TLS 1.2, or run the server on Linux"),
        "1.3" => SslProtocols.Tls13,
        "1.1" => SslProtocols.Tls11 | SslProtocols.Tls12 | SslProtocols.Tls13,
        "1.0" => SslProtocols.Tls | SslProtocols.Tls11 | SslProtocols.Tls12 | SslProtocols.Tls13,
        _ => throw new PkiException($"invalid TLS version \"{version}\"", "-min-tls-version is 1.0, 1.1, 1.2 or 1.3"),
    };
#pragma warning restore SYSLIB0039, CA5397
}
