using Google.Protobuf;

namespace Etcd.Store.Auth;

/// <summary>Two stored users, or two roles, have one name when it is read as UTF-8. Go's etcd tells them apart by their bytes.</summary>
/// <param name="kind">The command of etcdctl: user or role.</param>
public sealed class AmbiguousNameException(string kind, ByteString name) : Exception
{
    public override string Message => $"the {kind} {ShellWord} differs from another {kind} only in bytes that are not UTF-8";

    public string Fix =>
        $"start Go's etcd again, add that {kind} with a name in UTF-8, and run with Go's client: etcdctl {kind} delete {ShellWord}";

    private string ShellWord => $"$'{string.Concat(name.Select(Escape))}'";

    private static string Escape(byte value) => char.IsAsciiLetterOrDigit((char)value) ? $"{(char)value}" : $"\\x{value:x2}";
}
