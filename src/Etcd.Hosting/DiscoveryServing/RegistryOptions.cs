using Etcd.Hosting.DiscoveryServing;

namespace Etcd.Hosting.Registry;

/// <summary>Another name of <see cref="DiscoveryServerOptions"/>, for programs that were written with it.</summary>
[Obsolete("Use Etcd.Hosting.DiscoveryServing.DiscoveryServerOptions.")]
public sealed class RegistryOptions
{
    internal DiscoveryServerOptions Options { get; } = new();

    public Uri Listen => Options.Listen;

    public IReadOnlyList<Uri> Backing => Options.Backing;

    public string Prefix => Options.Prefix;

    public TimeSpan TokenTtl => Options.TokenTtl;

    public string CertFile => Options.CertFile;

    public string KeyFile => Options.KeyFile;

    public string BackingCaFile => Options.BackingCaFile;

    public string BackingCertFile => Options.BackingCertFile;

    public string BackingKeyFile => Options.BackingKeyFile;

    /// <inheritdoc cref="DiscoveryServerOptions.Read"/>
    public string? Read(IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment, out bool isHelp) => Options.Read(arguments, environment, out isHelp);
}
