using System.Text;
using Etcd.Audit.Records;

namespace Etcd.Api.V2;

/// <summary>Verbs and keys of the v2 API's requests, which their method and path decide.</summary>
internal static class V2Records
{
    public static Verb OfKeys(string method) => Choose(method, Verbs.V2Get, Verbs.V2Set, Verbs.V2Delete);

    public static Verb OfAuth(string method) => Choose(method, Verbs.V2AuthGet, Verbs.V2AuthSet, Verbs.V2AuthDelete);

    public static Verb OfMembers(string method) =>
        Choose(method, Verbs.MemberList, method == "PUT" ? Verbs.MemberUpdate : Verbs.MemberAdd, Verbs.MemberRemove);

    /// <param name="key">Decoded path after <c>/v2/keys</c>.</param>
    public static void AddKey(Verb verb, ReadOnlySpan<char> key, Subject subject)
    {
        KeyUse use = verb == Verbs.V2Set ? KeyUse.Put
            : verb == Verbs.V2Delete ? KeyUse.Delete
            : verb == Verbs.V2Watch ? KeyUse.Watch
            : KeyUse.Get;
        key = key.TrimEnd('/') is { IsEmpty: false } name ? name[..Math.Min(name.Length, Subject.MaxKeyBytes + 1)] : "/";
        Span<byte> bytes = stackalloc byte[Encoding.UTF8.GetMaxByteCount(key.Length)];
        subject.Add(use, bytes[..Encoding.UTF8.GetBytes(key, bytes)]);
    }

    private static Verb Choose(string method, Verb read, Verb write, Verb delete) => method switch
    {
        "PUT" or "POST" => write,
        "DELETE" => delete,
        _ => read,
    };
}
