using System.Text;
using Etcd.Grpc.Client;

namespace Etcd.Client.Connections;

/// <summary>One endpoint as users write it, taken apart.</summary>
/// <param name="IsTls">True or false if the scheme says so; null leaves it to the client's settings.</param>
internal sealed record EndpointAddress(GrpcTarget Target, bool? IsTls)
{
    private const int DefaultPort = 2379;
    private const int MaxSocketPathBytes = 107;

    /// <summary>Reads <c>host:port</c>, <c>http(s)://host:port</c>, <c>unix(s):path</c> or <c>unix(s)://path</c>.</summary>
    /// <remarks>As in Go, a missing host is this machine, and a port may be the name of a service.</remarks>
    /// <exception cref="FormatException">Not an address.</exception>
    public static EndpointAddress Parse(string text)
    {
        if (TryTakePrefix(text, "unix:", out string rest))
            return Unix(rest, isTls: false);
        if (TryTakePrefix(text, "unixs:", out rest))
            return Unix(rest, isTls: true);
        if (TryTakePrefix(text, "http://", out rest))
            return new EndpointAddress(HostAndPort(AuthorityOf(rest), text), IsTls: false);
        if (TryTakePrefix(text, "https://", out rest))
            return new EndpointAddress(HostAndPort(AuthorityOf(rest), text), IsTls: true);
        if (text.Contains("://", StringComparison.Ordinal))
            throw new FormatException($"endpoint \"{text}\": unknown scheme");
        return new EndpointAddress(HostAndPort(text.Split('/')[0], text), IsTls: null);
    }

    private static EndpointAddress Unix(string path, bool isTls)
    {
        if (path.StartsWith("//", StringComparison.Ordinal))
            path = path[2..];
        if (Encoding.UTF8.GetByteCount(path) is var bytes and (0 or > MaxSocketPathBytes))
            throw new FormatException($"the path of a unix socket has 1 to {MaxSocketPathBytes} bytes, and \"{path}\" has {bytes}");
        // Certificates are checked against the last part of the path, as the server names its socket host:port.
        string host = Path.GetFileName(path).Split(':')[0];
        return new EndpointAddress(new GrpcTarget(host.Length > 0 ? host : "localhost", 0, path), isTls);
    }

    /// <summary>Go drops a user, a path, a query and a fragment.</summary>
    private static string AuthorityOf(string afterScheme) => afterScheme.Split('/', '?', '#')[0].Split('@')[^1];

    private static GrpcTarget HostAndPort(string authority, string whole)
    {
        int colon = authority.LastIndexOf(':');
        bool hasPort = colon >= 0 && authority.IndexOf(']', colon) < 0 && (authority.IndexOf(':') == colon || authority[0] == '[');
        string host = (hasPort ? authority[..colon] : authority).Trim('[', ']');
        host = host.Length == 0 && hasPort ? "localhost" : host;
        int port = hasPort ? PortOf(authority[(colon + 1)..]) : DefaultPort;
        if (port is < 0 or > 65535 || !Uri.TryCreate(host.Contains(':') ? $"http://[{host}]" : $"http://{host}", UriKind.Absolute, out _))
        {
            string fix = whole.Contains(',') ? "; pass each endpoint separately, or all as etcd://host1:2379,host2:2379" : "";
            throw new FormatException($"endpoint \"{whole}\": want host:port{fix}");
        }
        return new GrpcTarget(host, port);
    }

    /// <returns>-1 if it is neither a number nor in the machine's list of services.</returns>
    private static int PortOf(string text)
    {
        const string Services = "/etc/services";
        if (int.TryParse(text, out int port))
            return port;
        // name port/protocol aliases # comment
        string[]? service = (File.Exists(Services) ? File.ReadLines(Services) : ["http 80/tcp", "https 443/tcp"])
            .Select(static line => line.Split('#')[0].Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
            .FirstOrDefault(words => words.Length > 1 && words[1].EndsWith("/tcp", StringComparison.Ordinal) && words.Contains(text));
        return service is not null && int.TryParse(service[1].Split('/')[0], out port) ? port : -1;
    }

    private static bool TryTakePrefix(string text, string prefix, out string rest)
    {
        bool found = text.StartsWith(prefix, StringComparison.OrdinalIgnoreCase);
        rest = found ? text[prefix.Length..] : "";
        return found;
    }
}
