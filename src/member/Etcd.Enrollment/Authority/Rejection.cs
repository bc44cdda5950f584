using Etcd.Foundation.Remedies;

namespace Etcd.Enrollment.Authority;

/// <summary>Why one kind of client rejects the chain that the members send.</summary>
internal sealed record Rejection(ClientKind Kind, string Message, string Fix) : Problem(Message, Fix)
{
    /// <summary>Such clients reject many a sound root, which nobody here can change.</summary>
    public bool IsStrict => Kind is ClientKind.StrictOpenSsl or ClientKind.StrictJava;

    /// <summary>Names the clients that share the first reason, and gives that reason.</summary>
    /// <param name="file">What those clients trust.</param>
    public static string Describe(IReadOnlyList<Rejection> all, string file)
    {
        ClientKind[] kinds = [.. all.Where(one => one.Message == all[0].Message).Select(static one => one.Kind)];
        string clients = kinds switch
        {
            [ClientKind.Go, ..] => "clients",
            [ClientKind.OpenSsl, .., ClientKind.Java] => "clients on OpenSSL (curl, Python, Node) or Java",
            [ClientKind.OpenSsl, ..] => "clients on OpenSSL (curl, Python, Node)",
            [ClientKind.StrictOpenSsl, ..] => "clients on Python 3.13 or later",
            _ => "clients on Java",
        };
        return $"{clients} that trust {file} would reject the members: {all[0].Message}";
    }
}
