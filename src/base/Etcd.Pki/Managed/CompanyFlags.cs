using System.Text;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Reading;
using Etcd.Cli;
using Etcd.Cryptography;
using Etcd.Foundation.Files;

namespace Etcd.Pki.Managed;

/// <summary>The flags with which <c>etcd init</c> and <c>pki rotate</c> put the clients' CA under a company's root.</summary>
/// <param name="RequestFile">Empty if no request is wanted.</param>
/// <param name="Certificates">What the company has sent back, in PEM; empty if nothing was given.</param>
internal sealed record CompanyFlags(string RequestFile, string Certificates)
{
    public const string Request = "ca-request", Certificate = "ca-certificate";

    public static Flag[] All() =>
    [
        Flag.Text(Request, "", "write a signing request for the new CA of the clients to this file, for the company's CA, and stop"),
        Flag.List(Certificate, "", "go on with the files of the signed request, of the company's root, and of any CA between them"),
    ];

    /// <returns>Null if neither is set. With both, the certificate counts.</returns>
    /// <exception cref="PkiException">A file cannot be used.</exception>
    public static CompanyFlags? Read(FlagSet flags)
    {
        (string request, IReadOnlyList<string> files) = (flags.Text(Request), flags.List(Certificate));
        if ((flags.IsChanged(Request) && request.Length == 0) || (flags.IsChanged(Certificate) && files.Count == 0))
            throw new PkiException($"--{Request} or --{Certificate} is empty", "name a file");
        if (files.Count > 0)
            return new("", string.Concat(files.Select(ReadCertificates)));
        if (File.Exists(request) && InputFile.ReadText(request) is [_, ..] text && !text.Contains(" REQUEST-", StringComparison.Ordinal))
            throw new PkiException($"{request} exists and is not a signing request", $"give --{Request} another file");
        return request.Length > 0 ? new(request, "") : null;
    }

    /// <returns>What the operator does next.</returns>
    /// <param name="command">How the operator goes on, without the flag.</param>
    /// <exception cref="PkiException">The file cannot be written.</exception>
    public string WriteRequest(string pem, string command)
    {
        AtomicFile.Write(RequestFile, Encoding.ASCII.GetBytes(pem), AtomicFile.PublicMode);
        return $"Wrote the signing request {RequestFile}. Have it signed as an intermediate CA.\n"
            + $"Then {command} --{Certificate} SIGNED.pem,ROOT.pem";
    }

    private static string ReadCertificates(string path)
    {
        byte[] content = InputFile.Read(path);
        try
        {
            return string.Concat(
                CertificateReader.ReadAny(content, password: null).Select(static one => PemItem.Write("CERTIFICATE", one.RawData)));
        }
        catch (PkiException failure)
        {
            throw new PkiException(
                $"{path} has no readable certificate",
                TextFile.DecodePem(content).Contains(" REQUEST-", StringComparison.Ordinal)
                    ? "that is the signing request; name the certificate that the company's CA has made from it"
                : failure.Code == (int)PkiErrorCategory.Certificate + (int)PkiReason.ParseFailed
                    ? "a certificate in it is damaged; get the file again"
                : $"give --{Certificate} whole files in PEM, DER or PKCS#7, without a password");
        }
    }
}
