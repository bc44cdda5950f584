using System.Security.Cryptography.X509Certificates;
using Cfssl.Signing;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Pki.Requests;

namespace Cfssl.Commands;

/// <summary><c>cfssl gencsr</c>: a CSR for a key that is there already.</summary>
internal sealed class GenCsrCommand : ICfsslCommand
{
    public string Name => "gencsr";

    public string Summary => "generate a CSR from an existing private key, with a request or an existing certificate";

    public IReadOnlyList<string> Synopsis => ["gencsr -key key CSRJSON", "gencsr -key key -cert cert"];

    public IReadOnlyList<string> Flags => ["key", "cert"];

    public Task RunAsync(CommandContext context)
    {
        if (context.Options.Key.Length == 0)
            throw new PkiException("private key file is required through '-key', please check with usage");
        RequestSpec request = ReadRequest(context);
        string keyPem = CaFiles.ReadText(context.Options.Key);
        using PrivateKey key = CaFiles.ParseKey(keyPem);
        // Compat: the key comes out as it was read, so that cfssljson writes a complete set.
        context.PrintResult(("csr", CsrBuilder.Create(request, key, context.Log)), ("key", keyPem));
        return Task.CompletedTask;
    }

    private static RequestSpec ReadRequest(CommandContext context)
    {
        if (context.Options.Certificate.Length == 0)
        {
            string file = context.Argument(0);
            context.AllowArguments(1);
            return RequestFile.Read(context, file);
        }
        using X509Certificate2 certificate = CaFiles.ReadCertificate(context.Options.Certificate);
        return RequestSpec.FromCertificate(certificate);
    }
}
