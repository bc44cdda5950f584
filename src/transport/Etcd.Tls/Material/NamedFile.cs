using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Foundation.Files;

namespace Etcd.Tls.Material;

/// <summary>A file and the flag that named it.</summary>
/// <param name="Path">As the operator wrote it.</param>
/// <param name="Flag">With its dashes.</param>
internal readonly record struct NamedFile(string Path, string Flag)
{
    /// <exception cref="TlsConfigException">The file cannot be read.</exception>
    public byte[] ReadBytes()
    {
        try
        {
            return InputFile.Read(Path);
        }
        catch (PkiException unreadable)
        {
            throw Refuse(unreadable.Message, "must be a file that the user running etcd can read" + WhyClosed());
        }
    }

    /// <inheritdoc cref="ReadBytes"/>
    public PemFile ReadPem() => new(Flag, Path, TextFile.DecodePem(ReadBytes()));

    private string WhyClosed() => AccessProblem.FindForReading(Path) is { } problem ? $": {problem.Reason}; {problem.ReadingFix}" : "";

    /// <param name="message">etcd's text.</param>
    /// <param name="rest">Continues a sentence that begins with the flag and the file.</param>
    public TlsConfigException Refuse(string message, string rest) => new(message, $"{Flag}={Path} {rest}");
}
