using System.Net.Security;
using System.Runtime.CompilerServices;
using Etcd.Certificates.Files;
using Etcd.Certificates.Verifying;
using Etcd.Foundation.Files;

namespace Etcd.Client.Connections;

/// <summary>The files of <see cref="EtcdClientOptions.WithTls"/>. Each new connection uses what they say then, so that a program outlives its
/// certificates. Thread-safe.</summary>
internal sealed class TlsFiles
{
    private readonly FollowedFiles<(PemFile?, PemFile?, PemFile?), SslClientAuthenticationOptions> _files;

    /// <inheritdoc cref="EtcdClientOptions.WithTls"/>
    public TlsFiles(string? authorityFile, string? certificateFile, string? keyFile, string? keyPasswordFile)
    {
        if ((certificateFile is null) != (keyFile is null))
        {
            throw new ArgumentException(
                "A certificate needs a key, and a key needs a certificate.", keyFile is null ? nameof(keyFile) : nameof(certificateFile));
        }
        _files = new(
            () => (Read(authorityFile), Read(certificateFile), Read(keyFile)), files => TlsSettings.Parse(files, keyPasswordFile));
        SslClientAuthenticationOptions first = _files.Read();
        Settings = new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = first.CertificateChainPolicy,
            ClientCertificateContext = first.ClientCertificateContext,
            EncryptionPolicy = first.EncryptionPolicy,
            CipherSuitesPolicy = first.CipherSuitesPolicy,
            EnabledSslProtocols = first.EnabledSslProtocols,
            RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
                _files.Last.RemoteCertificateValidationCallback!(sender, certificate, chain, errors),
        };
    }

    /// <summary>For users, who may change them.</summary>
    public SslClientAuthenticationOptions Settings { get; }

    /// <summary>Before a handshake: puts the client's present certificate in the place of the one that the files had first.</summary>
    public void Refresh(SslClientAuthenticationOptions settings)
    {
        settings.ClientCertificateContext = _files.ReadOrKeep().ClientCertificateContext;
        WeakIdentity.Allow(settings);
    }

    private static PemFile? Read(string? file, [CallerArgumentExpression(nameof(file))] string parameter = "") =>
        file is null ? null : PemFile.OfClient(parameter, file, TextFile.DecodePem(InputLimit.Pem.ReadKeepingPipes(file)));
}
