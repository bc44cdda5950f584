using Etcd.Cli;
using Etcd.Foundation;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Listening;

namespace Etcd.App.Commands.Discovery;

/// <summary>What <c>etcd discovery</c> was told. Names and variables are those of the <c>discovery.etcd.io</c> program, and some more.</summary>
internal sealed class DiscoveryServerOptions
{
    private const string Help = """
        Usage:

          etcd discovery [flags]
            Serve tokens under which the first members of new clusters find each other (etcd --discovery URL).

          -a, --addr ':8087'
            Address to listen on.
          -e, --etcd 'http://127.0.0.1:2379'
            Client URLs of the etcd that keeps the tokens; its v2 API must be on.
          -h, --host ''
            What stands before the token in the answer of /new (default: the address that the caller used).
          --token-ttl '0s'
            Life of a token and of all that enters it (0 is for ever).
          --cert-file '', --key-file ''
            Serve HTTPS with this pair.
          --etcd-cacert '', --etcd-cert '', --etcd-key ''
            CA of the etcd that keeps the tokens, and the pair to show it.
          --key-password-file ''
            File with the passwords of encrypted keys, one on each line.

        The variables DISC_ADDR, DISC_ETCD and DISC_HOST stand for the first three.

        """;

    /// <summary>The names of the old program's variables; a flag wins over its variable.</summary>
    private static readonly (string Variable, string Flag)[] s_variables = [("DISC_ADDR", "addr"), ("DISC_ETCD", "etcd"), ("DISC_HOST", "host")];

    /// <summary>Host and port, in the form of a URL.</summary>
    public Uri Listen { get; private set; } = new("http://0.0.0.0:8087");

    public IReadOnlyList<Uri> Backing { get; private set; } = [new Uri("http://127.0.0.1:2379")];

    public string Prefix { get; private set; } = "";

    public TimeSpan TokenTtl { get; private set; }

    public string CertFile { get; private set; } = "";

    public string KeyFile { get; private set; } = "";

    public string BackingCaFile { get; private set; } = "";

    public string BackingCertFile { get; private set; } = "";

    public string BackingKeyFile { get; private set; } = "";

    internal string KeyPasswordFile { get; private set; } = "";

    /// <returns>Null if all is well; else the text to print: the help that was asked for, or a refusal.</returns>
    public string? Read(IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment, out bool isHelp)
    {
        isHelp = false;
        FlagSet flags = NewFlags();
        foreach ((string variable, string name) in s_variables)
        {
            if (environment.GetValueOrDefault(variable) is { Length: > 0 } value && flags.Find(name)!.TrySet(value, FlagSyntax.GoFlag) is { } problem)
                return $"invalid value \"{value}\" for {variable} (--{name}): {problem}\n";
        }
        try
        {
            flags.Parse(arguments);
            return flags.Arguments is [var word, ..] ? Refusal($"'{word}' is not a valid flag") : null;
        }
        catch (HelpRequestedException)
        {
            isHelp = true;
            return Help;
        }
        catch (UsageException problem)
        {
            return Refusal(problem.Message);
        }
    }

    private static string Refusal(string problem) => $"{problem}. See 'etcd discovery --help'.\n";

    private FlagSet NewFlags()
    {
        var flags = new FlagSet(FlagSyntax.GoFlag);
        flags.Add(
            Text("addr", 'a', text => ToListen(text, url => Listen = url)),
            Text("etcd", 'e', text => EndpointUrls.TryParse(text, out IReadOnlyList<Uri> urls) ?? (urls.Count == 0 ? "no URL" : Put(() => Backing = urls))),
            Text("host", 'h', text => Uri.IsWellFormedUriString(text, UriKind.Absolute) ? Put(() => Prefix = text) : "not a URL"),
            Text("token-ttl", '\0', text => GoDuration.TryParse(text, out TimeSpan ttl) && ttl >= TimeSpan.Zero ? Put(() => TokenTtl = ttl) : "parse error"),
            Text("cert-file", '\0', text => Put(() => CertFile = text)),
            Text("key-file", '\0', text => Put(() => KeyFile = text)),
            Text("key-password-file", '\0', text => Put(() => KeyPasswordFile = text)),
            Text("etcd-cacert", '\0', text => Put(() => BackingCaFile = text)),
            Text("etcd-cert", '\0', text => Put(() => BackingCertFile = text)),
            Text("etcd-key", '\0', text => Put(() => BackingKeyFile = text)));
        return flags;

        static Flag Text(string name, char letter, Func<string, string?> take)
        {
            Flag flag = Flag.Text(name, "", "", letter);
            flag.Taker = take;
            return flag;
        }
    }

    /// <summary>Compat: <c>:8087</c> is that port on every address.</summary>
    private static string? ToListen(string text, Action<Uri> set)
    {
        string full = "http://" + (text.StartsWith(':') ? "0.0.0.0" + text : text);
        return EndpointUrls.TryParse(full, out IReadOnlyList<Uri> urls) is { } problem ? problem
            : ListenAddress.AddressOf(urls[0]) is not null ? Put(() => set(urls[0]))
            : "the host must be an IP address of this machine";
    }

    private static string? Put(Action set)
    {
        set();
        return null;
    }
}
