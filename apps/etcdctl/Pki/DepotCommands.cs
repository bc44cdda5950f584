using System.Formats.Tar;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Reading;
using Etcd.Cli;
using Etcd.Pki.Depot;
using Etcd.Pki.Signing;
using Etcdctl.Cli;
using Etcdctl.Globals;

namespace Etcdctl.Pki;

/// <summary><c>pki init</c>, <c>new-cert</c>, <c>sign</c>, <c>chain</c>, <c>export</c> and <c>status</c>: a small CA in a folder, like
/// etcd-ca.</summary>
internal static class DepotCommands
{
    public static Command[] All() =>
    [
        Depot("init", "Makes the CA of a depot", Init).With(
            Passphrase(), Bits(), Years(), Organization(), Country(), PkiCommands.PlainKeyFlag()),
        Depot("new-cert <name>", "Makes a key and a certificate request for a host", NewCertificate).With(
            Passphrase(), Bits(), Organization(), Country(), PkiCommands.PlainKeyFlag(),
            Flag.Text("ip", "127.0.0.1", "IP addresses of the host, comma-separated"),
            Flag.Text("domain", "", "DNS names of the host, comma-separated")),
        Depot("sign <name>", "Signs the certificate request of a host", Sign).With(Passphrase(), Years()),
        Depot("chain [name]", "Prints the CA certificate and the certificate of a host", Chain, printsFile: true),
        Depot("export [name]", "Writes certificate and key as a tar archive to standard output", Export, printsFile: true).With(
            Passphrase(), Flag.Bool("insecure", value: false, "export the key unencrypted, as etcd needs it")),
        Depot("status", "Shows when the certificates of a depot expire", Status),
    ];

    private static Command Depot(string use, string summary, Action<Invocation, CaDepot> work, bool printsFile = false) => new Command
    {
        Use = use,
        Short = $"{summary} (etcd-ca)",
        PrintsFile = printsFile,
        Run = invocation =>
        {
            PkiCommands.RequireOpenSsl();
            PkiCommands.Guard(() =>
            {
                work(invocation, new CaDepot(invocation.Globals.Text("depot-path"), TimeProvider.System, PkiCommands.LogOf(invocation.Terminal)));
                return 0;
            });
            return Task.CompletedTask;
        },
    }.With(Flag.Text("depot-path", ".etcd-ca", "folder of the depot"));

    private static Flag Passphrase() => Flag.Text("passphrase", "", "passphrase of the private key; asked for if not given");

    private static Flag Bits() => Flag.Number("key-bits", 4096, "size of the RSA key");

    private static Flag Years() => Flag.Number("years", 10, "life of the certificate in years");

    private static Flag Organization() => Flag.Text("organization", DepotSubject.Default.Organization, "organization in the certificate");

    private static Flag Country() => Flag.Text("country", DepotSubject.Default.Country, "country in the certificate");

    private static void Init(Invocation invocation, CaDepot depot)
    {
        FlagSet flags = invocation.Globals;
        (int years, string passphrase) = (YearsOf(flags), AskNewPassphrase(invocation));
        RejectIfPlain(invocation, passphrase);
        depot.Init(SubjectOf(flags), (int)flags.Number("key-bits"), years, passphrase);
        WarnIfPlain(invocation, passphrase, "ca.key");
        invocation.Terminal.Out.Write("Created ca/key\nCreated ca/crt\n");
        ReportCreated(invocation, "ca/key", "ca/crt");
    }

    private static void NewCertificate(Invocation invocation, CaDepot depot)
    {
        FlagSet flags = invocation.Globals;
        string name = HostName(invocation), passphrase = AskNewPassphrase(invocation);
        RejectIfPlain(invocation, passphrase);
        depot.NewCertificate(
            name, SignRequest.SplitHosts(flags.Text("ip")) ?? [], SignRequest.SplitHosts(flags.Text("domain")) ?? [],
            SubjectOf(flags), (int)flags.Number("key-bits"), passphrase);
        WarnIfPlain(invocation, passphrase, $"{name}.host.key");
        invocation.Terminal.Out.Write($"Created {name}/key\nCreated {name}/csr\n");
        ReportCreated(invocation, $"{name}/key", $"{name}/csr");
    }

    private static void Sign(Invocation invocation, CaDepot depot)
    {
        string name = HostName(invocation);
        depot.Sign(name, YearsOf(invocation.Globals), AskPassphrase(invocation, "Enter CA key passphrase (empty for no passphrase): "));
        invocation.Terminal.Out.Write($"Created {name}/crt from {name}/csr signed by ca/key\n");
        ReportCreated(invocation, $"{name}/crt");
    }

    private static void Chain(Invocation invocation, CaDepot depot)
    {
        string? name = OptionalName(invocation);
        string host = name is null ? "" : depot.ReadHost(name);
        invocation.Report(json => json.Member("ca", depot.ReadCa()).Member("certificate", name is null ? null : host));
        if (invocation.WritesJson)
            return;
        invocation.Terminal.Error.Write(name is null ? "Outputting CA certificate body:\n" : "Outputting CA and Host certificate body:\n");
        invocation.Terminal.Out.Write(depot.ReadCa() + host);
    }

    private static void Export(Invocation invocation, CaDepot depot)
    {
        string? passphrase = invocation.Globals.IsOn("insecure") ? AskPassphrase(invocation, "Enter passphrase (empty for no passphrase): ") : null;
        using var archive = new MemoryStream(); // Written only when complete: half an archive on standard output would be of no use.
        depot.Export(OptionalName(invocation), archive, passphrase);
        if (!invocation.WritesJson)
        {
            invocation.Terminal.Out.Write(archive.GetBuffer().AsSpan(0, (int)archive.Length));
            return;
        }
        archive.Position = 0;
        using var tar = new TarReader(archive);
        invocation.Report(json => json.Member("certificate", ReadNext()).Member("key", ReadNext()));

        string ReadNext()
        {
            using var file = new StreamReader(tar.GetNextEntry(copyData: true)!.DataStream!);
            return file.ReadToEnd();
        }
    }

    private static void Status(Invocation invocation, CaDepot depot)
    {
        foreach (string line in depot.Status())
            invocation.Terminal.Out.WriteLine(line);
        invocation.Report(json => json.Member("caExpires", EndOf(depot.ReadCa())).Objects("hosts", depot.ListHosts(), host =>
            json.Member("name", host.Name).Member("expires", host.IsSigned ? EndOf(depot.ReadHost(host.Name)) : null)));

        static DateTimeOffset? EndOf(string pem)
        {
            using X509Certificate2 certificate = CertificateReader.ReadOne(pem);
            return new DateTimeOffset(certificate.NotAfter);
        }
    }

    private static void RejectIfPlain(Invocation invocation, string passphrase)
    {
        if (passphrase.Length == 0)
            PkiCommands.RejectPlainKeyOnSealedDisk(invocation, invocation.Globals.Text("depot-path"), "--depot-path");
    }

    private static void WarnIfPlain(Invocation invocation, string passphrase, string keyFile) =>
        PkiCommands.WarnOnSealedMember(
            invocation, passphrase.Length > 0 ? [] : [Path.Combine(invocation.Globals.Text("depot-path"), keyFile)]);

    private static void ReportCreated(Invocation invocation, params string[] items) =>
        invocation.Report(json => json.Member("changed", true).Member("created", items));

    private static DepotSubject SubjectOf(FlagSet flags) => new(flags.Text("organization"), flags.Text("country"));

    private static int YearsOf(FlagSet flags) =>
        flags.Number("years") is > 0 and <= 100 and var years ? (int)years : throw Invocation.BadArguments("--years is a number from 1 to 100");

    private static string HostName(Invocation invocation) =>
        invocation.Arguments.Count == 1 ? invocation.Arguments[0] : throw new ExitException(ExitCode.Error, "One host name must be provided.");

    private static string? OptionalName(Invocation invocation) => invocation.Arguments.Count switch
    {
        0 => null,
        1 => invocation.Arguments[0],
        _ => throw new ExitException(ExitCode.Error, "One host name must be provided."),
    };

    private static string AskPassphrase(Invocation invocation, string prompt) =>
        invocation.Globals.IsChanged("passphrase") ? invocation.Globals.Text("passphrase") : PasswordPrompt.Ask(invocation.Terminal, prompt);

    private static string AskNewPassphrase(Invocation invocation)
    {
        if (invocation.Globals.IsChanged("passphrase"))
            return invocation.Globals.Text("passphrase");
        string passphrase = PasswordPrompt.Ask(invocation.Terminal, "Enter passphrase (empty for no passphrase): ");
        string again = PasswordPrompt.Ask(invocation.Terminal, "Enter same passphrase again: ");
        return passphrase == again ? passphrase : throw new ExitException(ExitCode.Error, "Passphrases do not match.");
    }
}
