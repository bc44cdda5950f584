using System.Net.Security;
using System.Security.Cryptography;
using Etcd.Certificates.Verifying;
using Etcd.Foundation.Files;

namespace Etcd.Client.Connections;

/// <summary>The files of <see cref="EtcdClientOptions.WithTls"/>. Each new connection uses what they say then, so that a program outlives its
/// certificates.</summary>
/// <remarks>The bytes are compared, not times: where a container gets its certificates, the files are links to links whose own times never
/// change. Thread-safe.</remarks>
internal sealed class TlsFiles
{
    private readonly string?[] _files;
    private readonly string? _passwordFile;
    private readonly Lock _lock = new();
    private byte[][] _read;
    private SslClientAuthenticationOptions _current;

    /// <inheritdoc cref="EtcdClientOptions.WithTls"/>
    public TlsFiles(string? authorityFile, string? certificateFile, string? keyFile, string? keyPasswordFile)
    {
        _passwordFile = keyPasswordFile;
        _files = [authorityFile, certificateFile, keyFile];
        _current = TlsSettings.FromFiles(authorityFile, certificateFile, keyFile, _passwordFile);
        _read = ReadAll();
        Settings = new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = _current.CertificateChainPolicy,
            ClientCertificateContext = _current.ClientCertificateContext,
            EncryptionPolicy = _current.EncryptionPolicy,
            CipherSuitesPolicy = _current.CipherSuitesPolicy,
            EnabledSslProtocols = _current.EnabledSslProtocols,
            RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
                Volatile.Read(ref _current).RemoteCertificateValidationCallback!(sender, certificate, chain, errors),
        };
    }

    /// <summary>For users, who may change them.</summary>
    public SslClientAuthenticationOptions Settings { get; }

    /// <summary>Before a handshake: puts the client's present certificate in the place of the one that the files had first.</summary>
    public void Refresh(SslClientAuthenticationOptions settings)
    {
        lock (_lock)
        {
            try
            {
                byte[][] present = ReadAll();
                if (!present.Zip(_read).All(static pair => pair.First.AsSpan().SequenceEqual(pair.Second)))
                {
                    Volatile.Write(ref _current, TlsSettings.FromFiles(_files[0], _files[1], _files[2], _passwordFile));
                    _read = present;
                }
            }
            catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or CryptographicException or FormatException)
            {
                // They are being replaced. What was read last may still do, and the next connection looks again.
            }
            settings.ClientCertificateContext = _current.ClientCertificateContext;
            WeakIdentity.Allow(settings);
        }
    }

    private byte[][] ReadAll() => [.. _files.Select(static file => file is null ? [] : InputLimit.Pem.ReadKeepingPipes(file))];
}
