using Etcd.Cryptography.EncryptedKeys;

namespace Etcd.Hosting.Configuration;

/// <summary>The <c>--discovery*</c> flags. Empty texts and lists mean "not given".</summary>
internal sealed class DiscoverySettings
{
    /// <summary>v2 discovery: service and token in one URL.</summary>
    public string Url { get; set; } = "";

    /// <summary><c>proxy</c> or <c>exit</c>.</summary>
    public string Fallback { get; set; } = "proxy";

    public string Proxy { get; set; } = "";

    public string SrvDomain { get; set; } = "";

    public string SrvName { get; set; } = "";

    // v3 discovery
    public IReadOnlyList<string> Endpoints { get; set; } = [];

    public string Token { get; set; } = "";

    public TimeSpan DialTimeout { get; set; } = TimeSpan.FromSeconds(2);

    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(5);

    public TimeSpan KeepAliveTime { get; set; } = TimeSpan.FromSeconds(2);

    public TimeSpan KeepAliveTimeout { get; set; } = TimeSpan.FromSeconds(6);

    public bool InsecureTransport { get; set; } = true;

    public bool SkipsTlsVerification { get; set; }

    public string CertFile { get; set; } = "";

    public string KeyFile { get; set; } = "";

    /// <summary>Has the password of <see cref="KeyFile"/>, if that is encrypted.</summary>
    internal KeyProtection KeyProtection { get; set; } = KeyProtection.None;

    public string TrustedCaFile { get; set; } = "";

    public string User { get; set; } = "";

    public string Password { get; set; } = "";

    /// <summary>Ways to find the first members that are asked for; two are one too many.</summary>
    internal int Ways => (Url.Length > 0 ? 1 : 0) + (SrvDomain.Length > 0 ? 1 : 0) + (Endpoints.Count > 0 ? 1 : 0);
}
