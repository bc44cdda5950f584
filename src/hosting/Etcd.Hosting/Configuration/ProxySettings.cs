using Etcd.Proxy;

namespace Etcd.Hosting.Configuration;

/// <summary>The <c>--proxy*</c> flags.</summary>
internal sealed class ProxySettings
{
    /// <summary><c>off</c>, <c>readonly</c> or <c>on</c>.</summary>
    public string Mode { get; set => (field, Options.IsReadOnly) = (value, value == "readonly"); } = "off";

    public TimeSpan DialTimeout { get; set; } = TimeSpan.FromSeconds(1);

    public TimeSpan WriteTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Zero: none.</summary>
    public TimeSpan ReadTimeout { get; set; }

    public bool IsOn => Mode != "off";

    /// <summary>What the proxy itself reads.</summary>
    public ProxyOptions Options { get; } = new();
}
