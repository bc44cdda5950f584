using AccessRights.Sending;
using Etcd.Simulation.Model;

namespace AccessRights.Judging;

/// <summary>The columns of the table in docs/secure/security.md#the-v2-api.</summary>
internal enum V2Subject
{
    Keys,
    Status,
    Accounts,
    Membership,
}

/// <param name="Effect">What the request does to the model if it succeeds.</param>
internal sealed record V2Request(V2Subject Subject, string Method, string Target, string? Body = null, Action? Effect = null)
{
    public bool Writes => Method is not ("GET" or "HEAD");
}

/// <summary>The model of v2's own users and roles (docs/formats/v2.md#users-and-roles), and of how v3's authentication closes that API.
/// </summary>
/// <param name="isExplicit">The member was started with <c>--enable-v2</c>.</param>
internal sealed class V2Access(bool isExplicit)
{
    public const string Guest = "guest";

    public bool IsOn { get; set; }

    public Dictionary<string, string> Passwords { get; } = [];

    public HashSet<(string User, string Role)> Roles { get; } = [(Access.Root, Access.Root)];

    public HashSet<(string Role, bool Writes, string Pattern)> Permissions { get; } =
        [(Access.Root, false, "/*"), (Access.Root, true, "/*")];

    public Verdict Judge(V2Request request, Door door, Caller caller, Access v3)
    {
        string? user = caller switch
        {
            { Basic: var (name, password) } => Passwords.GetValueOrDefault(name) == password ? name : null,
            { Token: null, Certificate: var name } when door.PassesCertificate && Passwords.ContainsKey(name) => name,
            _ => null,
        };
        bool isAllowedByV2 = !IsOn || request.Subject switch
        {
            V2Subject.Keys when user is null => caller.Authorization is null && Covers(Guest, request),
            V2Subject.Keys => Roles.Any(held => held.User == user && Covers(held.Role, request)),
            V2Subject.Status => true,
            _ => user is not null && Roles.Contains((user, Access.Root)),
        };
        bool isLeftToV2 = !v3.IsOn || (isExplicit && request.Subject is V2Subject.Keys or V2Subject.Status)
            || (IsOn && user is not null && (isExplicit || request.Subject != V2Subject.Membership));
        return door.IsPasswordPort ? Verdict.Denied
            : isLeftToV2 && isAllowedByV2 ? Verdict.Allowed
            : v3.IsOn ? caller.LoginBy(door.PassesCertificate, v3).Judge([new Need.RoleOrRoot(Access.Root)], v3)
            : Verdict.Denied;
    }

    private bool Covers(string role, V2Request request)
    {
        string key = request.Target["/v2/keys".Length..].Split('?')[0];
        bool isRecursive = role != Guest && request.Target.Contains("recursive=true", StringComparison.Ordinal);
        return Permissions.Any(granted => granted.Role == role && granted.Writes == request.Writes && (granted.Pattern.EndsWith('*')
            ? key.StartsWith(granted.Pattern[..^1], StringComparison.Ordinal)
            : key == granted.Pattern && !isRecursive));
    }
}
