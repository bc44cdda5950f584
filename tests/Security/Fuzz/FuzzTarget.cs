using Fuzz.Targets;

namespace Fuzz;

/// <summary>A decoder under fire.</summary>
internal abstract class FuzzTarget : IDisposable
{
    /// <summary>All targets by name; each call makes a new one.</summary>
    public static IReadOnlyDictionary<string, Func<FuzzTarget>> All { get; } = new SortedDictionary<string, Func<FuzzTarget>>(StringComparer.Ordinal)
    {
        ["archive"] = static () => new ArchiveTarget(),
        ["audit-log"] = static () => new AuditLogTarget(),
        ["snapshot-part"] = static () => new SnapshotPartTarget(),
        ["auth-jwt"] = static () => new JwtTarget(),
        ["grpc-frames"] = static () => new GrpcFramesTarget(),
        ["grpc-headers"] = static () => new GrpcHeadersTarget(),
        ["http"] = static () => new HttpTarget(),
        ["http1"] = static () => new Http1Target(),
        ["http2"] = static () => new Http2Target(),
        ["join"] = static () => new JoinTarget(),
        ["peer-frames"] = static () => new PeerFramesTarget(),
        ["tls-certificate"] = static () => new CertificateTarget(),
        ["tls-crl"] = static () => new RevocationListTarget(),
        ["tls-hello"] = static () => new HelloTarget(),
    };

    /// <summary>Whole inputs, which are damaged to make others. The unharmed ones are tried first, and at least one must be accepted.</summary>
    public abstract IReadOnlyList<byte[]> Samples { get; }

    /// <summary>Decodes.</summary>
    /// <returns>False if the input was refused as it should be. Whatever is thrown is a bug.</returns>
    public abstract bool Accepts(byte[] input);

    public virtual void Dispose()
    {
    }
}
