using System.Security.Cryptography;

namespace Etcd.Pki.Managed;

/// <summary>The role <c>client:NAME:GENERATION</c>. It has a client's permissions, and keeps its certificates valid.</summary>
/// <param name="Generation">Random, so that a client that is added again does not revive its old certificates.</param>
internal sealed record ClientRole(string Client, string Generation)
{
    private const string Prefix = "client";
    private const int GenerationDigits = 16, LongestName = 64;

    public string Name => $"{Prefix}:{Client}:{Generation}";

    public static ClientRole NewFor(string client) => new(client, RandomNumberGenerator.GetHexString(GenerationDigits, lowercase: true));

    /// <summary>Null for any other role.</summary>
    public static ClientRole? Parse(string role) =>
        role.Split(':') is [Prefix, var client, { Length: GenerationDigits } generation] && generation.All(char.IsAsciiHexDigitLower)
            ? new ClientRole(client, generation)
            : null;

    /// <summary>Null if the user is not a client.</summary>
    public static ClientRole? Of(string user, IEnumerable<string> roles) =>
        roles.Select(Parse).FirstOrDefault(role => role?.Client == user);

    /// <returns>Why a client cannot have that name, or null.</returns>
    public static string? CheckName(string name) =>
        name == "root" ? "a client cannot be called root; for an administrator: etcdctl client add admin --role root --out admin"
        : name.Length is 0 or > LongestName || !char.IsAsciiLetterOrDigit(name[0])
            || !name.All(static character => char.IsAsciiLetterOrDigit(character) || character is '-' or '_' or '.' or '@')
            ? $"a client's name has up to {LongestName} letters, digits and characters of -_.@, and begins with a letter or a digit"
        : null;
}
