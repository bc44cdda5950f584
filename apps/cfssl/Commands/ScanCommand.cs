using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Cfssl.Scanning;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Reading;
using Etcd.Pki.Text;

namespace Cfssl.Commands;

/// <summary><c>cfssl scan</c>: looks at TLS servers and grades what it sees.</summary>
internal sealed class ScanCommand : ICfsslCommand
{
    public string Name => "scan";

    public string Summary => "scan a host for issues";

    public IReadOnlyList<string> Synopsis =>
    [
        "scan [-family regexp] [-scanner regexp] [-timeout duration] [-ip IPAddr] [-num-workers num] [-max-hosts num] [-csv hosts.csv] HOST+",
        "scan -list",
    ];

    public IReadOnlyList<string> Flags => ["list", "family", "scanner", "timeout", "ip", "ca-bundle", "num-workers", "csv", "max-hosts"];

    public async Task RunAsync(CommandContext context)
    {
        CfsslOptions options = context.Options;
        if (options.IsListing)
        {
            context.Console.Out.Write(Describe() + "\n\n");
            return;
        }
        X509Certificate2Collection? roots = options.CaBundle.Length == 0 ? null : [.. CertificateReader.ReadAll(InputFile.ReadText(options.CaBundle))];
        string[] hosts = [.. context.Arguments.Concat(ReadHosts(options.CsvFile)).Take(Math.Max(options.MostHosts, 0))];
        if (hosts.Length == 0)
            context.Console.Error.Write("hint: name the hosts to look at: cfssl scan HOST:PORT\n"); // Compat: a missing host is not an error.
        Scanner[] scanners = [.. Choose(options)];
        using var output = new SemaphoreSlim(1);
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = Math.Max(options.Workers, 1), CancellationToken = context.Cancellation };
        int unfinished = 0;
        await Parallel.ForEachAsync(hosts, parallel, async (host, cancellation) =>
        {
            await WriteAsync($"Scanning {host}...\n");
            (string results, bool isWhole) = await ScanAsync(context, host, roots, scanners, cancellation);
            if (!isWhole)
                Interlocked.Increment(ref unfinished);
            await WriteAsync($"=== {host} ===\n{results}\n\n");

            async Task WriteAsync(string text)
            {
                await output.WaitAsync(cancellation);
                context.Console.Out.Write(text);
                output.Release();
            }
        });
        if (unfinished > 0)
            throw new QuietFailure();
    }

    private static async Task<(string Results, bool IsWhole)> ScanAsync(
        CommandContext context, string host, X509Certificate2Collection? roots, Scanner[] scanners, CancellationToken cancellation)
    {
        CfsslOptions options = context.Options;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(options.ScanTimeout.ToTimeSpan());
        var json = new GoJsonWriter(isIndented: true);
        bool isWhole = false;
        json.BeginObject();
        string family = "";
        try
        {
            var target = new ScanTarget(host, options.Ip.Length == 0 ? null : options.Ip, roots);
            foreach (Scanner scanner in scanners)
            {
                ScanResult result = await scanner.RunAsync(target, context.Console.Clock.GetUtcNow(), limit.Token);
                if (scanner.Family != family)
                {
                    if (family.Length > 0)
                        json.EndObject();
                    family = scanner.Family;
                    json.Name(family).BeginObject();
                }
                result.WriteJson(json.Name(scanner.Name));
            }
            isWhole = true;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            context.Log.Warning($"Scan timed out after {options.ScanTimeout}");
        }
        catch (PkiException error)
        {
            context.Log.Error(error.Message); // The host is not an address.
        }
        if (family.Length > 0)
            json.EndObject();
        return (json.EndObject().ToString(), isWhole);
    }

    private static IEnumerable<Scanner> Choose(CfsslOptions options)
    {
        Regex family = Pattern("-family", options.ScanFamily);
        Regex name = Pattern("-scanner", options.ScannerName);
        return Scanner.All.Where(scanner => family.IsMatch(scanner.Family) && name.IsMatch(scanner.Name));
    }

    private static Regex Pattern(string flag, string text)
    {
        try
        {
            return new Regex(text, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (Exception error) when (error is ArgumentException or NotSupportedException)
        {
            throw new PkiException($"error parsing regexp: {error.Message}", $"{flag} is a regular expression");
        }
    }

    // The last field of each line, as in lists of ranked sites.
    private static IEnumerable<string> ReadHosts(string path) => path.Length == 0 ? [] :
        InputFile.ReadText(path).Split('\n')
            .Select(static line => line[(line.LastIndexOf(',') + 1)..].Trim())
            .Where(static host => host.Length > 0);

    private static string Describe()
    {
        var json = new GoJsonWriter(isIndented: true);
        json.BeginObject();
        foreach ((string family, string description) in Scanner.Families)
        {
            json.Name(family).BeginObject().Member("description", description).Name("scanners").BeginObject();
            foreach (Scanner scanner in Scanner.All.Where(scanner => scanner.Family == family))
                json.Name(scanner.Name).BeginObject().Member("description", scanner.Description).EndObject();
            json.EndObject().EndObject();
        }
        return json.EndObject().ToString();
    }
}
