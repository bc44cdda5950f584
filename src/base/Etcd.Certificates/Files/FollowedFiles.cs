using System.Security.Cryptography;

namespace Etcd.Certificates.Files;

/// <summary>What a client makes of its files, which may be replaced while it runs. Thread-safe.</summary>
/// <remarks>Parsing a key takes longer than a call, so it is repeated only if a text has changed. Times are not compared: where a
/// container gets its certificates, the files are links to links whose own times never change.</remarks>
public sealed class FollowedFiles<TFiles, TParsed>(Func<TFiles> read, Func<TFiles, TParsed> parse)
    where TFiles : IEquatable<TFiles>
{
    private readonly Lock _lock = new();
    private volatile Known? _known;

    /// <summary>Of the last files that were usable. One read must have succeeded.</summary>
    public TParsed Last => _known!.Parsed;

    /// <exception cref="IOException">A file cannot be read.</exception>
    /// <exception cref="UnusableFileException">It does not have what it must have.</exception>
    public TParsed Read()
    {
        lock (_lock)
        {
            TFiles files = read();
            if (_known is null || !_known.Files.Equals(files))
                _known = new(files, parse(files));
            return _known.Parsed;
        }
    }

    /// <summary>While the files are being replaced, <see cref="Last"/> may still do, and the next call looks again.</summary>
    public TParsed ReadOrKeep()
    {
        try
        {
            return Read();
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or CryptographicException or FormatException)
        {
            return Last;
        }
    }

    private sealed record Known(TFiles Files, TParsed Parsed);
}
