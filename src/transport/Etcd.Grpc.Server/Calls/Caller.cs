namespace Etcd.Grpc.Server;

/// <summary>The user who makes a call.</summary>
/// <param name="Proof">What showed it.</param>
/// <param name="AuthRevision">The revision of users and roles for which the proof holds.</param>
/// <param name="ResolvedAt">Their revision when it was checked.</param>
public sealed record Caller(string Name, Credentials Proof, ulong AuthRevision = 0, ulong ResolvedAt = 0)
{
    internal string ProofName => Proof switch
    {
        Credentials.Token => "token",
        Credentials.Certificate => "certificate",
        Credentials.Password => "password",
        Credentials.V2User | Credentials.Certificate => "v2-certificate",
        _ => "v2-password",
    };
}

/// <summary>Ways in which a caller shows who it is.</summary>
[Flags]
public enum Credentials
{
    None = 0,
    Token = 1,

    /// <summary>The common name of the client's certificate, with <c>--client-cert-auth</c>.</summary>
    Certificate = 2,

    /// <summary>HTTP's basic authentication.</summary>
    Password = 4,

    /// <summary>With one of the others: it names a user of the v2 API, whom v3 does not know.</summary>
    V2User = 8,
}
