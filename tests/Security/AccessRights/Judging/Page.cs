using System.Net;
using AccessRights.Sending;
using Etcd.Simulation.Model;

namespace AccessRights.Judging;

/// <summary>Something that plain HTTP shows, and the right that it needs (docs/secure/security.md#routes).</summary>
/// <param name="Need">Null if it is open to all.</param>
/// <param name="Secret">The only part of the body that needs the right; null if the whole response does.</param>
internal sealed record Page(string Target, Need? Need = null, string? Secret = null)
{
    private static readonly Need s_user = new Need.AnyUser(), s_root = new Need.RoleOrRoot(Access.Root);
    private static readonly Need s_monitor = new Need.RoleOrRoot(Access.Monitor);

    public static Page[] All { get; } =
    [
        new("/health"), new("/livez"), new("/readyz"), new("/version"), new("/metrics"), new("/debug/vars"), new("/console"),
        new("/metrics", s_monitor, "etcd_tls_caller_info{"), new("/debug/vars", s_root, "\"cmdline\": [\n"),
        new("/debug/pprof/cmdline", s_root),
        new("/console/events", s_user), new("/console/events/raft", s_user), new("/console/data/limits", s_user),
        new("/console/data/scenes", s_user), new("/console/data/frames?from=0", s_user),
        new("/console/data/user", s_user), new("/console/data/user", s_root, "\"isRoot\":true"),
        new("/console/data/user", s_monitor, "\"mayMonitor\":true"),
        new("/console/data/watches", s_user), new("/console/data/watches", s_root, "\"all\":true"),
        new("/console/data/security", s_monitor), new("/console/data/clients", s_monitor), new("/console/data/problems", s_monitor),
        new("/console/data/top?ms=1", s_monitor),
    ];

    public async Task GetAsync(Clients clients, Door door, Caller caller, Access access)
    {
        // Outside a managed cluster, the console takes only tokens.
        Login who = Target.StartsWith("/console/", StringComparison.Ordinal)
            ? caller.LoginBy(certificate: false)
            : caller.LoginBy(door.PassesCertificate, access);
        bool isClosed = door.IsPasswordPort && !(access.IsOn && Target is "/version" or "/health");
        Verdict verdict = isClosed ? Verdict.Denied : who.Judge(Need is null ? [] : [Need], access);

        using HttpResponseMessage response = await clients.SendAsync("GET", door.Url + Target, caller);
        bool isDenied = response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;
        bool isShown = !isDenied
            && (Secret is null || (await response.Content.ReadAsStringAsync()).Contains(Secret, StringComparison.Ordinal));
        if ((!isDenied && response.StatusCode >= HttpStatusCode.BadRequest) || verdict == (isShown ? Verdict.Denied : Verdict.Allowed))
            Assert.Fail($"{door.Name}, {Target} {Secret}: {response.StatusCode}, shown: {isShown}, and should be {verdict}\n{caller}");
    }
}
