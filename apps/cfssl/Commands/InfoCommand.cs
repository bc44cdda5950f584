using Cfssl.Signing;
using Etcd.Certificates.Errors;
using Etcd.Pki.Remote;
using Etcd.Pki.Signing;
using Etcd.Pki.Text;

namespace Cfssl.Commands;

/// <summary><c>cfssl info</c>: asks a remote signer who it is.</summary>
internal sealed class InfoCommand : ICfsslCommand
{
    public string Name => "info";

    public string Summary => "get info about a remote signer";

    public IReadOnlyList<string> Synopsis => ["info -remote server [-label name] [-profile name]"];

    public IReadOnlyList<string> Flags => ["remote", "label", "profile", "config", "tls-remote-ca", "mutual-tls-client-cert", "mutual-tls-client-key"];

    public async Task RunAsync(CommandContext context)
    {
        CfsslOptions options = context.Options;
        if (options.Remote.Length == 0 && context.Policy is null)
            throw new PkiException("Either -remote or -config must be given. Refer to cfssl info -h for usage.", "name the server with -remote");
        string server = options.Remote.Length > 0 ? options.Remote
            : context.Policy!.Select(options.Profile).RemoteServer
                ?? throw new PkiException(PkiErrorCategory.PrivateKey, PkiReason.Unknown).WithFix($"the profile in {options.Config} has no \"remote\" server: name it there or with -remote");
        using var client = new CfsslClient(server, SignerFactory.ReadTls(options), context.Log);
        SignerInfo info = await client.DescribeAsync(options.Label, options.Profile, context.Cancellation);
        // Compat: a server without usages answers null, which the original's client turns into an empty list.
        context.Console.Out.Write(ToJson(info with { Usages = info.Usages ?? [] }, new GoJsonWriter()).ToString());
    }

    /// <summary>The answer as cfssl prints and sends it.</summary>
    public static GoJsonWriter ToJson(SignerInfo info, GoJsonWriter json) => json.BeginObject()
        .Member("certificate", info.CertificatePem)
        .Name("usages").Strings(info.Usages)
        .Member("expiry", info.Expiry)
        .EndObject();
}
