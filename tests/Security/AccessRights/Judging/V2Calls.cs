using System.Net;
using System.Net.Http.Headers;
using AccessRights.Sending;
using Etcd.Simulation.Model;
using Etcd.Simulation.Rights;
using Etcd.Simulation.Scheduling;

namespace AccessRights.Judging;

/// <summary>Draws, sends and judges requests of the v2 API. Its users have the names and passwords of v3's, so that a mix-up shows.
/// </summary>
internal sealed class V2Calls(Clients clients, Servers servers, History history, SimRandom chance)
{
    private static readonly string[] s_roles = ["red", "green", V2Access.Guest];

    private readonly V2Access _model = new(servers.IsV2Explicit);

    /// <summary>Root in both APIs.</summary>
    public static Caller Root { get; } = new(Caller.Stranger, Basic: (Access.Root, RandomRights.Passwords[0]));

    public IEnumerable<V2Request> SetUp() =>
    [
        .. s_roles.Select(static role => Account("roles", role, "")),
        .. RandomRights.Users.Select(SetPassword).Prepend(SetPassword(Access.Root)),
        .. Enumerable.Range(0, 12).Select(_ => Administration()),
    ];

    public V2Request Draw() => chance.Below(20) switch
    {
        < 2 => Administration(),
        < 4 => new(V2Subject.Status, "GET", "/v2/" + chance.OneOf("members", "machines", "stats/self", "stats/store", "auth/enable")),
        4 => new(V2Subject.Accounts, "GET", "/v2/auth/" + chance.OneOf("users", "users/ann", "roles", "roles/red")),
        5 => new(V2Subject.Membership, chance.OneOf("PUT", "DELETE"), "/v2/members/3039", $$"""{"peerURLs":["{{servers.PeerUrl}}"]}"""),
        < 13 => new(V2Subject.Keys, chance.OneOf("GET", "GET", "HEAD"), Key() + chance.OneOf("", "", "?recursive=true", "?quorum=true")),
        13 => new(V2Subject.Keys, "GET", Key() + chance.OneOf("?wait=true", "?wait=true&recursive=true")),
        < 16 => new(V2Subject.Keys, "DELETE", Key() + chance.OneOf("", "?recursive=true")),
        _ => new(V2Subject.Keys, chance.OneOf("PUT", "PUT", "POST"), Key(), "value=1"),
    };

    public V2Request Administration()
    {
        (string user, string role) = (chance.Pick(RandomRights.Users), chance.Pick(s_roles));
        (bool writes, string pattern) = (chance.Chance(5000), chance.OneOf("/a", "/a*", "/a/*", "/a/b", "/b"));
        string held = chance.Chance(1500) ? Access.Root : chance.OneOf("red", "green");
        string permission = $$$"""{"kv":{"{{{(writes ? "write" : "read")}}}":["{{{pattern}}}"]}}""";
        return chance.Below(10) switch
        {
            < 5 => Toggle("roles", role, permission, _model.Permissions, (role, writes, pattern)),
            < 8 => Toggle("users", user, $"[\"{held}\"]", _model.Roles, (user, held)),
            8 => SetPassword(user),
            _ => Switch(on: chance.Chance(7000)),
        };
    }

    public async Task CallAsync(Door door, V2Request request, Caller caller)
    {
        Verdict verdict = _model.Judge(request, door, caller, history.Now.Access);
        string? indexBefore = request.Writes && verdict == Verdict.Denied ? await ReadIndexAsync() : null;
        var type = new MediaTypeHeaderValue(request.Subject == V2Subject.Keys ? "application/x-www-form-urlencoded" : "application/json");
        using HttpResponseMessage response = await clients.SendAsync(
            request.Method, door.Url + request.Target, caller, request.Body is null ? null : new StringContent(request.Body, type));
        bool isDenied = response.StatusCode == (door.IsPasswordPort ? HttpStatusCode.Forbidden : HttpStatusCode.Unauthorized);
        if (response.StatusCode >= HttpStatusCode.InternalServerError || verdict == (isDenied ? Verdict.Allowed : Verdict.Denied))
            Assert.Fail($"{door.Name}: {response.StatusCode}, and should be {verdict}\n{caller}\n{request}");
        if (indexBefore is not null && indexBefore != await ReadIndexAsync())
            Assert.Fail($"{door.Name}: a denied request has changed the store\n{caller}\n{request}");
        if (response.IsSuccessStatusCode)
            request.Effect?.Invoke();
    }

    private static V2Request Account(string kind, string name, string fields, Action? effect = null) =>
        new(V2Subject.Accounts, "PUT", $"/v2/auth/{kind}/{name}", $"{{\"{kind[..^1]}\":\"{name}\"{fields}}}", effect);

    /// <summary>Grants what is not granted, and revokes what is.</summary>
    private static V2Request Toggle<T>(string kind, string name, string json, HashSet<T> granted, T item) => granted.Contains(item)
        ? Account(kind, name, $",\"revoke\":{json}", () => granted.Remove(item))
        : Account(kind, name, $",\"grant\":{json}", () => granted.Add(item));

    private V2Request Switch(bool on) => new(V2Subject.Accounts, on ? "PUT" : "DELETE", "/v2/auth/enable", Effect: () => _model.IsOn = on);

    private V2Request SetPassword(string user)
    {
        string password = RandomRights.Passwords[user == Access.Root ? 0 : chance.Below(2)];
        return Account("users", user, $",\"password\":\"{password}\"", () => _model.Passwords[user] = password);
    }

    private string Key() => "/v2/keys" + chance.OneOf("/a", "/a/b", "/a/c", "/ab", "/b");

    /// <summary>The index rises with each change of a key, a user or a role.</summary>
    private async Task<string> ReadIndexAsync()
    {
        using HttpResponseMessage response = await clients.SendAsync("HEAD", servers.Main.Url + "/v2/keys/", Root);
        return response.EnsureSuccessStatusCode().Headers.GetValues("X-Etcd-Index").Single();
    }
}
