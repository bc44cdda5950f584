using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Etcd.Tls.Listening;

/// <summary>What a finished handshake leaves for the layers above.</summary>
internal sealed class TlsFeatures(SslProtocols protocol, TlsCipherSuite cipherSuite, ReadOnlyMemory<byte> applicationProtocol, string hostName, X509Certificate2? caller)
    : ITlsConnectionFeature, ITlsApplicationProtocolFeature, ITlsHandshakeFeature
{
    public ReadOnlyMemory<byte> ApplicationProtocol => applicationProtocol;

    public SslProtocols Protocol => protocol;

    public TlsCipherSuite? NegotiatedCipherSuite => cipherSuite;

    public string HostName => hostName;

    public X509Certificate2? ClientCertificate
    {
        get => caller;
        set => throw new NotSupportedException("the handshake decided who calls");
    }

#pragma warning disable SYSLIB0058 // The interface still has them; the cipher suite above says it all.
    public CipherAlgorithmType CipherAlgorithm => CipherAlgorithmType.None;

    public int CipherStrength => 0;

    public HashAlgorithmType HashAlgorithm => HashAlgorithmType.None;

    public int HashStrength => 0;

    public ExchangeAlgorithmType KeyExchangeAlgorithm => ExchangeAlgorithmType.None;

    public int KeyExchangeStrength => 0;
#pragma warning restore SYSLIB0058

    public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) => Task.FromResult(caller);
}
