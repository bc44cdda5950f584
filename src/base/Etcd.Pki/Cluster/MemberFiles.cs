using System.Globalization;
using System.Text;
using Etcd.Certificates.Errors;
using Etcd.Foundation;
using Etcd.Settings;

namespace Etcd.Pki.Cluster;

/// <summary>Writes the text of a member's environment file and configuration file; both say the same.</summary>
internal sealed class MemberFiles
{
    /// <summary>As in packaging/etcd.service.</summary>
    public const string PackagedDataDirectory = "/var/lib/etcd/default";

    /// <summary>Set-ups of the first release have this unit in each member's folder, and their data in <c>/var/lib/etcd</c>.</summary>
    public const string OwnUnitName = "etcd.service";

    private const string OwnUnitDataDirectory = "/var/lib/etcd";
    private const string PeerTrust = "peer-trusted-ca-file", Everywhere = "0.0.0.0";

    private readonly ClusterPlan _plan;
    private readonly ClusterMember _member;
    private readonly string _folder;
    private readonly string _dataDirectory;
    private readonly bool _hasPeerAuthority;

    public MemberFiles(ClusterPlan plan, ClusterMember member, string writtenFolder, bool hasPeerAuthority)
    {
        _plan = plan;
        _member = member;
        _folder = plan.InstallDirectory ?? writtenFolder;
        _dataDirectory = DataDirectoryOf(plan, writtenFolder);
        // Stored by sharp.2: folders with one CA for members and clients.
        _hasPeerAuthority = hasPeerAuthority;
    }

    /// <summary>The default never moves a member's data directory, not even with force: the member would start empty.</summary>
    public static string DataDirectoryOf(ClusterPlan plan, string writtenFolder)
    {
        if (plan.DataDirectory != PackagedDataDirectory)
            return plan.DataDirectory ?? $"{writtenFolder}/data";
        string conf = Path.Combine(writtenFolder, "etcd.conf");
        Dictionary<string, string> variables = [];
        try
        {
            if (File.Exists(conf))
                EnvironmentFile.Read(conf, variables, skipsOtherLines: true);
        }
        catch (SettingsException unreadable)
        {
            throw new PkiException(unreadable.Message, "correct that file, which says where the member's data is");
        }
        string? written = variables.GetValueOrDefault("ETCD_DATA_DIR");
        // Stored by sharp.2: folders with a unit of their own, whose data is in /var/lib/etcd.
        bool isOlder = written is null ? File.Exists(Path.Combine(writtenFolder, OwnUnitName)) : written == OwnUnitDataDirectory;
        return isOlder ? OwnUnitDataDirectory : PackagedDataDirectory;
    }

    /// <summary>Points the text of an <c>etcd.conf</c> or <c>etcd.yaml</c> to the peer CA and the revocation list, and keeps its
    /// edits.</summary>
    /// <returns>Null if the text does not name the CA of the peers as it was written.</returns>
    public static string? WithPeerAuthority(string text, bool isYaml)
    {
        if (text.Contains("/ssl/peer-ca.pem", StringComparison.Ordinal))
            return text;
        int section = isYaml ? text.IndexOf("peer-transport-security:", StringComparison.Ordinal) : 0;
        string key = isYaml ? " trusted-ca-file: " : SettingsValue.VariableOf(PeerTrust) + "=";
        int start = section < 0 ? -1 : text.LastIndexOf(key, StringComparison.Ordinal);
        if (start < 0 || start < section)
            return null;
        string value = text[(start + key.Length)..].Split('\n')[0];
        if (!value.Contains("/ssl/ca.pem", StringComparison.Ordinal))
            return null;
        string list = value.Replace("/ssl/ca.pem", "/ssl/revoked.crl", StringComparison.Ordinal);
        string changed = text[..(start + key.Length)] + value.Replace("/ssl/ca.pem", "/ssl/peer-ca.pem", StringComparison.Ordinal)
            + text[(start + key.Length + value.Length)..];
        // A list that the operator has set up stays in force.
        if (text.Contains("crl", StringComparison.OrdinalIgnoreCase))
            return changed;
        return changed.TrimEnd('\n') + "\n"
            + (isYaml ? YamlLists(list) : $"ETCD_CLIENT_CRL_FILE={list}\nETCD_PEER_CRL_FILE={list}\n");
    }

    public string Script() => MachineScript.Text(_folder, _dataDirectory, Url(_member.UrlHost, _plan.PeerPort));

    /// <summary><c>ETCD_NAME="value"</c> lines.</summary>
    public string Environment()
    {
        var text = new StringBuilder();
        foreach ((string flag, string value) in Settings().Concat(RevocationLists()))
            text.Append(SettingsValue.VariableOf(flag)).Append('=').Append(SettingsValue.ForEnvironment(value)).Append('\n');
        return text.ToString();
    }

    /// <summary>For <c>etcd --config-file</c>.</summary>
    public string Yaml()
    {
        var text = new StringBuilder();
        foreach ((string flag, string value) in Settings().Where(static setting => !IsSecuritySetting(setting.Flag)))
            text.Append(flag).Append(": ").Append(YamlScalar(value)).Append('\n');
        AppendSecurity(text, "client-transport-security", "");
        AppendSecurity(text, "peer-transport-security", "peer-");
        if (_hasPeerAuthority)
            text.Append(YamlLists(YamlScalar(Installed("ssl/revoked.crl"))));
        return text.ToString();
    }

    // Compat: Go's etcd takes a revocation list from a config file only under the names of its own structure.
    private static string YamlLists(string file) => $"ClientTLSInfo:\n  CRLFile: {file}\nPeerTLSInfo:\n  CRLFile: {file}\n";

    /// <summary>Path of a file of the member on its machine.</summary>
    private string Installed(string name) => $"{_folder}/{name}";

    private IEnumerable<(string Flag, string Value)> RevocationLists() =>
        _hasPeerAuthority ? [("client-crl-file", Installed("ssl/revoked.crl")), ("peer-crl-file", Installed("ssl/revoked.crl"))] : [];

    public IEnumerable<(string Flag, string Value)> Settings()
    {
        string peerUrl = Url(_member.UrlHost, _plan.PeerPort);
        string clientUrl = Url(_member.UrlHost, _plan.ClientPort);
        string cluster = string.Join(',', _plan.Members.Select(member => $"{member.Name}={Url(member.UrlHost, _plan.PeerPort)}"));
        return
        [
            ("name", _member.Name),
            ("data-dir", _dataDirectory),
            ("listen-peer-urls", Url(ListenHost, _plan.PeerPort)),
            // Programs on the same machine reach their member at 127.0.0.1, over TLS like everyone.
            ("listen-client-urls", string.Join(',', ClientListenHosts.Select(host => Url(host, _plan.ClientPort)))),
            ("initial-advertise-peer-urls", peerUrl),
            ("advertise-client-urls", clientUrl),
            ("initial-cluster", cluster),
            ("initial-cluster-token", _plan.Token),
            ("initial-cluster-state", "new"),
            ("enable-grpc-gateway", "true"), // Some releases switch the JSON gateway off when they read a config file that does not name it.
            ("cert-file", Installed("ssl/server.pem")),
            ("key-file", Installed("ssl/server-key.pem")),
            ("client-cert-auth", "true"),
            ("trusted-ca-file", Installed("ssl/ca.pem")),
            ("peer-cert-file", Installed("ssl/peer.pem")),
            ("peer-key-file", Installed("ssl/peer-key.pem")),
            ("peer-client-cert-auth", "true"),
            (PeerTrust, Installed(_hasPeerAuthority ? "ssl/peer-ca.pem" : "ssl/ca.pem")),
        ];
    }

    // etcd listens on addresses only; a member known by name listens on all of them.
    private string ListenHost =>
        !_member.IsLoopback && Uri.CheckHostName(_member.Address) == UriHostNameType.Dns ? Everywhere : _member.UrlHost;

    private string[] ClientListenHosts => _member.IsLoopback || ListenHost == Everywhere ? [ListenHost] : [ListenHost, "127.0.0.1"];

    private void AppendSecurity(StringBuilder text, string section, string prefix)
    {
        text.Append(section).Append(":\n");
        foreach ((string flag, string value) in Settings().Where(setting => IsSecuritySetting(setting.Flag)))
        {
            if (flag.StartsWith("peer-", StringComparison.Ordinal) == (prefix.Length > 0))
                text.Append("  ").Append(flag[prefix.Length..]).Append(": ").Append(YamlScalar(value)).Append('\n');
        }
    }

    private static bool IsSecuritySetting(string flag) =>
        flag.EndsWith("cert-file", StringComparison.Ordinal) || flag.EndsWith("key-file", StringComparison.Ordinal)
        || flag.EndsWith("client-cert-auth", StringComparison.Ordinal) || flag.EndsWith("trusted-ca-file", StringComparison.Ordinal);

    private static string YamlScalar(string value) => value is "true" or "false" ? value : SettingsValue.ForYaml(value);

    private static string Url(string host, int port) => $"https://{host}:{port.ToString(CultureInfo.InvariantCulture)}";
}
