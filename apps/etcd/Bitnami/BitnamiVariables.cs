using Etcd.Client;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Server.Boot;
using Etcd.Tls;

namespace Etcd.App.Bitnami;

/// <summary>The variables that Bitnami's charts set beside etcd's own (docs/deploy/bitnami.md).</summary>
internal sealed class BitnamiVariables(IReadOnlyDictionary<string, string> environment)
{
    private static readonly string[] s_own =
    [
        "ETCD_ON_K8S", "ETCD_ROOT_PASSWORD", "ETCD_ROOT_PASSWORD_FILE", "ETCD_CLUSTER_DOMAIN", "ETCD_START_FROM_SNAPSHOT",
        "ETCD_INIT_SNAPSHOT_FILENAME", "ETCD_INIT_SNAPSHOTS_DIR", "ETCD_DISASTER_RECOVERY", "ETCD_SNAPSHOTS_DIR",
        "ETCD_SNAPSHOT_HISTORY_LIMIT", "ETCD_EXTRA_AUTH_FLAGS", "ETCD_CONF_FILE",
    ];

    /// <summary>Without Bitnami's own, which the server would warn of.</summary>
    public Dictionary<string, string> ForServer => environment.Where(static each => !s_own.Contains(each.Key)).ToDictionary();

    /// <summary>Empty for none.</summary>
    /// <exception cref="BootException">Its file cannot be read.</exception>
    public string RootPassword
    {
        get
        {
            try
            {
                return this["ETCD_ROOT_PASSWORD_FILE"] is { Length: > 0 } file
                    ? InputLimit.Secret.ReadText(file).TrimEnd('\r', '\n')
                    : this["ETCD_ROOT_PASSWORD"];
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                throw new BootException($"cannot read ETCD_ROOT_PASSWORD_FILE: {failure.Message}", "mount the Secret with root's password");
            }
        }
    }

    public bool UsesTls => this["ETCD_CERT_FILE"].Length > 0 || IsOn("ETCD_AUTO_TLS");

    /// <summary>A member's own certificate is all that it knows of one that is generated.</summary>
    public bool SkipsVerification =>
        IsOn("ETCD_AUTO_TLS") || this["ETCD_EXTRA_AUTH_FLAGS"].Contains("--insecure-skip-tls-verify", StringComparison.Ordinal);

    /// <summary>Empty for one that is not set.</summary>
    public string this[string name] => environment.GetValueOrDefault(name, "");

    public bool IsOn(string name) => this[name].ToLowerInvariant() is "yes" or "true" or "1";

    public string Or(string name, string otherwise) => this[name] is { Length: > 0 } value ? value : otherwise;

    /// <summary>The charts give callers the server's certificate.</summary>
    /// <returns>Null without TLS.</returns>
    /// <exception cref="TlsConfigException">A file cannot be used.</exception>
    public TlsPolicy? LoadTls(bool verifies) => !UsesTls ? null : TlsPolicy.Load(
        new TlsSettings
        {
            ClientCertFile = this["ETCD_CERT_FILE"],
            ClientKeyFile = this["ETCD_KEY_FILE"],
            KeyProtection = new(this["ETCD_KEY_PASSWORD_FILE"]),
            TrustedCaFile = verifies ? this["ETCD_TRUSTED_CA_FILE"] : "",
            IsSelfSigned = !verifies,
        },
        Logger.None, TimeProvider.System);

    /// <summary>Makes calls as root.</summary>
    /// <exception cref="EtcdClientException">One has failed.</exception>
    public async Task<T> AsRootAsync<T>(IReadOnlyList<string> endpoints, Func<EtcdClient, Task<T>> calls)
    {
        using TlsPolicy? tls = LoadTls(verifies: !SkipsVerification);
        using var client = new EtcdClient(new EtcdClientOptions
        {
            Endpoints = endpoints,
            Tls = tls?.ClientOptions(),
            Credentials = RootPassword is { Length: > 0 } password ? new EtcdCredentials("root", password) : null,
            RequestTimeout = TimeSpan.FromSeconds(10),
        });
        return await calls(client);
    }
}
