using Etcd.Foundation;
using Etcd.Foundation.Remedies;
using Google.Protobuf;

namespace Etcd.Store.Auth;

/// <summary>Two stored users, or two roles, have one name when it is read as UTF-8. Go's etcd tells them apart by their bytes.</summary>
/// <param name="kind">The command of etcdctl: user or role.</param>
public sealed class AmbiguousNameException(string kind, ByteString name) : FixableException(
    $"the {kind} {ShellWord(name)} differs from another {kind} only in bytes that are not UTF-8",
    $"start Go's etcd again, add that {kind} with a name in UTF-8, and run with Go's client: "
        + ShellLine.Of($"etcdctl {kind} delete {ShellWord(name):ready}"))
{
    private static string ShellWord(ByteString name) => $"$'{string.Concat(name.Select(Escape))}'";

    private static string Escape(byte value) => char.IsAsciiLetterOrDigit((char)value) ? $"{(char)value}" : $"\\x{value:x2}";
}
