using System.Net.Security;
using Etcd.Foundation.Logging;

namespace Etcd.Tls;

/// <summary>One cipher suite of TLS 1.2.</summary>
/// <param name="Name">As etcd's flag spells it, which is as Go does.</param>
/// <param name="OpenSslName">As OpenSSL does; empty if OpenSSL has no usable name for it.</param>
/// <param name="Suite">For the framework's TLS.</param>
/// <param name="IsWeak">No forward secrecy, or CBC: Go calls it insecure.</param>
internal sealed record CipherSuiteName(string Name, string OpenSslName, TlsCipherSuite Suite, bool IsWeak);

/// <summary>The cipher suites that <c>--cipher-suites</c> knows.</summary>
internal static class CipherSuiteNames
{
    private const string RequiredEcdsa = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", RequiredRsa = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";

    private const string GoodFix = "a list that works everywhere: TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384";

    private static readonly CipherSuiteName[] s_all =
    [
        Good("TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "ECDHE-ECDSA-AES128-GCM-SHA256", TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256),
        Good("TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "ECDHE-RSA-AES128-GCM-SHA256", TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256),
        Good("TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "ECDHE-ECDSA-AES256-GCM-SHA384", TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384),
        Good("TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "ECDHE-RSA-AES256-GCM-SHA384", TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384),
        Good("TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-ECDSA-CHACHA20-POLY1305", TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256),
        Good("TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-RSA-CHACHA20-POLY1305", TlsCipherSuite.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256),
        Good("TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", "ECDHE-ECDSA-AES128-SHA", TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA),
        Good("TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA", "ECDHE-RSA-AES128-SHA", TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA),
        Good("TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA", "ECDHE-ECDSA-AES256-SHA", TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA),
        Good("TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA", "ECDHE-RSA-AES256-SHA", TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA),
        Weak("TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256", "ECDHE-ECDSA-AES128-SHA256", TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256),
        Weak("TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256", "ECDHE-RSA-AES128-SHA256", TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256),
        Weak("TLS_RSA_WITH_AES_128_GCM_SHA256", "AES128-GCM-SHA256", TlsCipherSuite.TLS_RSA_WITH_AES_128_GCM_SHA256),
        Weak("TLS_RSA_WITH_AES_256_GCM_SHA384", "AES256-GCM-SHA384", TlsCipherSuite.TLS_RSA_WITH_AES_256_GCM_SHA384),
        Weak("TLS_RSA_WITH_AES_128_CBC_SHA256", "AES128-SHA256", TlsCipherSuite.TLS_RSA_WITH_AES_128_CBC_SHA256),
        Weak("TLS_RSA_WITH_AES_128_CBC_SHA", "AES128-SHA", TlsCipherSuite.TLS_RSA_WITH_AES_128_CBC_SHA),
        Weak("TLS_RSA_WITH_AES_256_CBC_SHA", "AES256-SHA", TlsCipherSuite.TLS_RSA_WITH_AES_256_CBC_SHA),
        Gone("TLS_RSA_WITH_RC4_128_SHA", TlsCipherSuite.TLS_RSA_WITH_RC4_128_SHA),
        Gone("TLS_ECDHE_RSA_WITH_RC4_128_SHA", TlsCipherSuite.TLS_ECDHE_RSA_WITH_RC4_128_SHA),
        Gone("TLS_ECDHE_ECDSA_WITH_RC4_128_SHA", TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_RC4_128_SHA),
        Gone("TLS_RSA_WITH_3DES_EDE_CBC_SHA", TlsCipherSuite.TLS_RSA_WITH_3DES_EDE_CBC_SHA),
        Gone("TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA", TlsCipherSuite.TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA),
    ];

    private static readonly string[] s_tls13 = ["TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"];

    /// <summary>What is offered when nothing is configured: Go's own choice.</summary>
    public static IReadOnlyList<CipherSuiteName> Default { get; } = [.. s_all.Where(static suite => !suite.IsWeak)];

    /// <summary>Looks names up; the TLS 1.3 ones are accepted and change nothing, as in etcd. RC4 and 3DES are left out.</summary>
    /// <returns>Empty if no suite of TLS 1.2 remains.</returns>
    /// <exception cref="TlsConfigException">A name is unknown.</exception>
    public static IReadOnlyList<CipherSuiteName> Parse(IReadOnlyList<string> names, TlsVersions versions, Logger log)
    {
        if (names.Count == 0)
            return Default;
        if (!versions.Allows12)
            throw new TlsConfigException(
                "cipher suites cannot be configured when only TLS1.3 is enabled", "leave out --cipher-suites, or --tls-min-version=TLS1.3: all suites of TLS 1.3 are secure");
        CipherSuiteName[] named = [.. names.Where(static name => !s_tls13.Contains(name)).Select(Find)];
        string[] gone = [.. named.Where(static suite => suite.OpenSslName.Length == 0).Select(static suite => suite.Name)];
        if (gone.Length > 0)
            log.Warn("RC4 and 3DES are broken and are not offered", ("cipher-suites", gone), ("cure", "remove them from the list"));
        return [.. named.Where(static suite => suite.OpenSslName.Length > 0)];
    }

    /// <summary>RFC 9113 §9.2.2: HTTP/2 over TLS 1.2 needs one of two suites.</summary>
    /// <exception cref="TlsConfigException">The list has neither.</exception>
    public static void CheckHttp2(IReadOnlyList<CipherSuiteName> suites)
    {
        if (suites.Any(static suite => suite.Name is RequiredEcdsa or RequiredRsa))
            return;
        throw new TlsConfigException(
            "http2: TLSConfig.CipherSuites is missing an HTTP/2-required AES_128_GCM_SHA256 cipher "
            + $"(need at least one of {RequiredRsa} or {RequiredEcdsa})",
            $"--cipher-suites: {GoodFix}");
    }

    private static CipherSuiteName Find(string name)
    {
        // Two spellings of older Go releases live on in etcd.
        string known = name is "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305" or "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305" ? name + "_SHA256" : name;
        return Array.Find(s_all, suite => suite.Name == known)
            ?? throw new TlsConfigException($"unexpected TLS cipher suite \"{name}\"", $"--cipher-suites: {GoodFix}");
    }

    private static CipherSuiteName Good(string name, string openSslName, TlsCipherSuite suite) => new(name, openSslName, suite, IsWeak: false);

    private static CipherSuiteName Weak(string name, string openSslName, TlsCipherSuite suite) => new(name, openSslName, suite, IsWeak: true);

    private static CipherSuiteName Gone(string name, TlsCipherSuite suite) => new(name, "", suite, IsWeak: true);
}
