using Etcd.TestKit;

namespace DropIn;

/// <summary>How settings reach the server.</summary>
internal enum Delivery
{
    Flags,
    Variables,
    ConfigFile,
}

/// <summary>What the data directory has been through before the start that is compared.</summary>
internal enum History
{
    None,
    OwnRun,
    OwnRunKilled,
    GoRun,
    OwnRestore,
    GoRestore,
}

/// <summary>How one member is set up. Each <see cref="Choice"/> of a situation changes it.</summary>
internal sealed class Plan(string name, string folder, TestPki pki)
{
    public string Name => name;

    /// <summary>The working directory; relative paths in the settings are below it.</summary>
    public string Folder => folder;

    public TestPki Pki => pki;

    public int ClientPort { get; } = Ports.Next();

    public int PeerPort { get; } = Ports.Next();

    /// <summary>For metrics, or another listener beside the usual two.</summary>
    public int ThirdPort { get; } = Ports.Next();

    public string[] ClientHosts { get; set; } = ["127.0.0.1"];

    public string[] ClientSchemes { get; set; } = ["http"];

    public string PeerScheme { get; set; } = "http";

    public string PeerListenHost { get; set; } = "127.0.0.1";

    public string PeerHost { get; set; } = "127.0.0.1";

    /// <summary>How <c>--initial-cluster</c> spells <see cref="PeerHost"/>; null if the same way.</summary>
    public string? ListedPeerHost { get; set; }

    /// <summary>No other member could connect to it, so the situation has none.</summary>
    public bool IsAlone { get; set; }

    public bool HasSecondMember { get; set; }

    public bool IsSecondMemberGo { get; set; }

    public bool HasAuthentication { get; set; }

    public Delivery Delivery { get; set; }

    public History History { get; set; }

    /// <summary>By flag name; a truth value, a number or a text.</summary>
    public Dictionary<string, object> Settings { get; } = new(StringComparer.Ordinal)
    {
        ["name"] = name,
        ["data-dir"] = "data",
        ["bcrypt-cost"] = 4,
    };

    public Dictionary<string, string> Variables { get; } = new(StringComparer.Ordinal);

    public string PeerUrl => $"{PeerScheme}://{PeerHost}:{PeerPort}";

    public string ListedPeerUrl => $"{PeerScheme}://{ListedPeerHost ?? PeerHost}:{PeerPort}";

    public void Set(params (string Flag, object Value)[] settings)
    {
        foreach ((string flag, object value) in settings)
            Settings[flag] = value;
    }

    /// <summary>Adds the settings that follow from hosts, schemes and ports.</summary>
    public void Complete(Plan[] members) => Set(
        // A single member starts after an election timeout, and cannot lose an election on a busy machine.
        ("heartbeat-interval", members.Length == 1 ? 10 : 100),
        ("election-timeout", members.Length == 1 ? 50 : 1000),
        ("listen-client-urls", string.Join(',', ClientSchemes.SelectMany(s => ClientHosts.Select(host => $"{s}://{host}:{ClientPort}")))),
        ("advertise-client-urls", $"{ClientSchemes[0]}://{ClientHosts[0]}:{ClientPort}"),
        ("listen-peer-urls", $"{PeerScheme}://{PeerListenHost}:{PeerPort}"),
        ("initial-advertise-peer-urls", PeerUrl),
        ("initial-cluster", string.Join(',', members.Select(static member => $"{member.Name}={member.ListedPeerUrl}"))));
}
