using System.Security.Authentication;

namespace Etcd.Tls;

/// <summary>The range of protocol versions that two flags allow.</summary>
/// <param name="Minimum">Never below TLS 1.2.</param>
/// <param name="Maximum">TLS 1.3 is the highest there is.</param>
internal readonly record struct TlsVersions(TlsVersion Minimum, TlsVersion Maximum)
{
    public bool Allows12 => Minimum == TlsVersion.Tls12;

    /// <summary>For the framework's TLS.</summary>
#pragma warning disable CA5398 // The versions are what the operator asked for, and none of them is a weak one.
    public SslProtocols Protocols =>
        (Minimum <= TlsVersion.Tls12 ? SslProtocols.Tls12 : SslProtocols.None) | (Maximum >= TlsVersion.Tls13 ? SslProtocols.Tls13 : SslProtocols.None);
#pragma warning restore CA5398

    /// <exception cref="TlsConfigException">Not a version, or the minimum is above the maximum.</exception>
    public static TlsVersions Parse(string minimum, string maximum)
    {
        TlsVersion low = minimum.Length == 0 ? TlsVersion.Tls12 : ParseOne(minimum, "--tls-min-version");
        TlsVersion high = maximum.Length == 0 ? TlsVersion.Tls13 : ParseOne(maximum, "--tls-max-version");
        return low <= high
            ? new TlsVersions(low, high)
            : throw new TlsConfigException(
                $"min version ({minimum}) is greater than max version ({maximum})",
                "lower --tls-min-version or raise --tls-max-version; leave both out for TLS 1.2 and 1.3");
    }

    private static TlsVersion ParseOne(string text, string flag) => text switch
    {
        "TLS1.2" => TlsVersion.Tls12,
        "TLS1.3" => TlsVersion.Tls13,
        _ => throw new TlsConfigException($"unexpected TLS version \"{text}\" (must be one of: TLS1.2, TLS1.3)", $"write TLS1.2 or TLS1.3 after {flag}"),
    };
}

/// <summary>Numbers as on the wire.</summary>
internal enum TlsVersion
{
    Tls12 = 0x0303,
    Tls13 = 0x0304,
}
