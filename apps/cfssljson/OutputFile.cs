using Etcd.Certificates.Files;

namespace Cfssljson;

/// <summary>One file that the input asks for.</summary>
/// <param name="Suffix">What follows the base name.</param>
/// <param name="Contents">The bytes.</param>
/// <param name="Mode">For a new file, before the umask.</param>
/// <param name="IsBinary">Printed as base64 by <c>-stdout</c>.</param>
internal sealed record OutputFile(string Suffix, byte[] Contents, UnixFileMode Mode, bool IsBinary)
{
    /// <summary>True if this is a private key and an ordinary file with other contents has its place.</summary>
    public bool ReplacesOther(string baseName)
    {
        var present = new FileInfo(baseName + Suffix);
        return Mode == AtomicFile.KeyMode && present is { Exists: true, Length: > 0 }
            && !InputFile.Read(present.FullName).AsSpan().SequenceEqual(Contents);
    }

    public void Write(string baseName) => AtomicFile.Write(baseName + Suffix, Contents, Mode);
}
