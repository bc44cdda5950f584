using System.Globalization;
using System.Net;

namespace Etcd.Networking.Dns;

/// <summary>What resolv.conf(5) says: which servers to ask, and how short names are completed.</summary>
public sealed record ResolverSettings
{
    private const int DnsPort = 53;
    // Limits of the C library.
    private const int MostDots = 15, MostAttempts = 5, MostSeconds = 30;

    public IReadOnlyList<IPEndPoint> Servers { get; init; } = [];

    /// <summary>Domains that a short name may belong to, in the order in which they are tried.</summary>
    public IReadOnlyList<string> Search { get; init; } = [];

    /// <summary>A name with fewer dots is completed first and taken as it is last (<c>ndots</c>). Kubernetes sets 5.</summary>
    public int Dots { get; init; } = 1;

    /// <summary>For one answer of one server.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Rounds through the servers.</summary>
    public int Attempts { get; init; } = 2;

    public static ResolverSettings Read(IEnumerable<string> lines)
    {
        List<IPEndPoint> servers = [];
        var settings = new ResolverSettings();
        foreach (string line in lines)
        {
            string[] words = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            if (words.Length < 2)
                continue;
            if (words[0] == "nameserver" && IPAddress.TryParse(words[1], out IPAddress? server))
                servers.Add(new IPEndPoint(server, DnsPort));
            else if (words[0] is "search" or "domain")
                settings = settings with { Search = [.. words.Skip(1).Select(static domain => domain.Trim('.')).Where(static domain => domain.Length > 0)] };
            else if (words[0] == "options")
                settings = words.Skip(1).Aggregate(settings, static (current, option) => current.With(option));
        }
        return settings with { Servers = servers };
    }

    /// <summary>The names that <paramref name="name"/> may stand for, in the order in which they are looked up.</summary>
    public IEnumerable<string> FullNames(string name)
    {
        if (name.EndsWith('.'))
            return [name];
        IEnumerable<string> completed = Search.Select(domain => $"{name}.{domain}");
        return name.Count(static character => character == '.') >= Dots ? completed.Prepend(name) : completed.Append(name);
    }

    private ResolverSettings With(string option)
    {
        string[] parts = option.Split(':', 2);
        if (parts.Length < 2 || !int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out int value))
            return this;
        return parts[0] switch
        {
            "ndots" => this with { Dots = Math.Min(value, MostDots) },
            "timeout" => this with { Timeout = TimeSpan.FromSeconds(Math.Clamp(value, 1, MostSeconds)) },
            "attempts" => this with { Attempts = Math.Clamp(value, 1, MostAttempts) },
            _ => this,
        };
    }
}
