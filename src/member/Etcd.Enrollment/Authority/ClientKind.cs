namespace Etcd.Enrollment.Authority;

/// <summary>The ways in which clients verify a server's chain.</summary>
internal enum ClientKind
{
    /// <summary>Tries every path. Our own programs do the same.</summary>
    Go,

    /// <summary>Takes the first issuer that fits, and never goes back. curl, Python and Node use it.</summary>
    OpenSsl,

    /// <summary>With <c>X509_V_FLAG_X509_STRICT</c>, which Python sets from version 3.13 on.</summary>
    StrictOpenSsl,

    /// <summary>Tries every path, within limits of its own.</summary>
    Java,

    /// <summary>Java also rejects some sound extensions and curves. Version 17 was tried.</summary>
    StrictJava,
}
