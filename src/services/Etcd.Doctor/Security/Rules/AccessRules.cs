using Etcd.Doctor.Facts;
using static Etcd.Doctor.Security.Observation;

namespace Etcd.Doctor.Security.Rules;

/// <summary>Users, their passwords, and the v2 API, which can bypass them.</summary>
internal static class AccessRules
{
    private const string V2IsOpen = "callers need no user to read or write v2 keys";

    public static IEnumerable<Rule> All =>
    [
        new("authentication", "Authentication is on", ["TOB-ETCD-016"], static cluster => [Authenticates(cluster)]),
        new("legacy-clients", "No call is exempt from authentication for old clients", [], ClosesLegacyCalls),
        new("v2-api", "The v2 API is off, or needs a user", [], ClosesV2),
        new("password-length", "No user has a short password", ["TOB-ETCD-008"], static cluster => [HasNoShortPasswords(cluster)]),
        new("passwords-in-log", "Passwords are hashed before they enter the write-ahead log", ["TOB-ETCD-012"], HashesPasswords),
    ];

    private static Observation Authenticates(Inspection cluster)
    {
        if (cluster.Facts.IsAuthEnabled is not { } isEnabled)
            return NotChecked("no member has said whether it is");
        if (isEnabled)
            return Passed("every request for keys needs a user");
        string addRoot = cluster.Commands.Anywhere("user", "add", "root"), enable = cluster.Commands.Anywhere("auth", "enable");
        string command = cluster.Facts.Members.Select(static member => member.Report?.Auth)
            .FirstOrDefault(static auth => auth is not null) switch
        {
            { HasRootUser: true } => enable,
            { HasRootUser: false } => $"{addRoot} && {enable}",
            // Go's etcd up to 3.4 does not give root its role, and the user may exist.
            null => $"{addRoot}; {cluster.Commands.Anywhere("user", "grant-role", "root", "root")}; {enable}",
        };
        string advice = "give every client a user first (docs/secure/users.md), because requests without one are rejected afterwards";
        if (cluster.IsHandMade && cluster.Facts.Members.Any(static member => member.Report?.Client is { ClientCertAuth: true }))
            advice += $". JSON clients with certificates need `etcd adopt` before that ({Fixes.HardeningGuide})";
        return Failed("every client that can connect may read and change everything", new Fix(advice, command));
    }

    private static IReadOnlyList<Observation> ClosesLegacyCalls(Inspection cluster) => cluster.Each(static report =>
    {
        if (!report.Auth.AdmitsLegacyClients)
            return Passed("--auth-legacy-clients is off");
        Fix fix = Fixes.Set(report.Process, [new("auth-legacy-clients", "false")]);
        return Failed(
            "--auth-legacy-clients lets callers without a login list the members and renew any lease",
            fix with { Advice = $"upgrade the clients that need it (Patroni to 4.1.1 or later), then {fix.Advice}" });
    });

    private static IReadOnlyList<Observation> ClosesV2(Inspection cluster) => cluster.Each(
        static report => report.Auth switch
        {
            { ServesV2: false } => Passed("the v2 API is off"),
            { V2KeysOpen: false } => Passed("v2 keys need a user"),
            _ => Failed(V2IsOpen, UnlessUsed(Fixes.Set(report.Process, [new("enable-v2", "false")]))),
        },
        static member => member.V2 switch
        {
            V2State.NotServed => Passed("it does not serve /v2/"),
            V2State.Open => Failed(V2IsOpen, UnlessUsed(Fixes.Set(null, [new("enable-v2", "false")]))),
            _ => null,
        });

    private static Fix UnlessUsed(Fix fix) => fix with { Advice = $"if no client uses the v2 API, {fix.Advice}" };

    private static Observation HasNoShortPasswords(Inspection cluster) =>
        cluster.Facts.Members.Select(static member => member.Report?.Auth.UsersWithPassword).Max() switch
        {
            0 => Passed("no user has a password"),
            _ => NotChecked("etcd has no minimum length, and keeps only hashes"),
        };

    /// <summary>The hashes have been in raft's entries since 3.5, and a cluster speaks the language of its oldest member.</summary>
    private static IReadOnlyList<Observation> HashesPasswords(Inspection cluster)
    {
        const string Exposed = "so a new password is written to the log of every member as it is";
        var upgrade = new Fix(
            "upgrade every member, start each with --hold-cluster-version=false, and then change all passwords. "
                + "The old release cannot open the data afterwards");
        return cluster.Each(
            report => report.ClusterVersion switch
            {
                "" => NotChecked("the cluster has no version yet"),
                var version when IsBefore35(version) => Failed($"the cluster version is {version}, {Exposed}", upgrade),
                var version => Passed($"the cluster version is {version}, and it proposes only hashes"),
            },
            member => IsBefore35(member.Member.Version) ? Failed($"it runs {member.Member.Version}, {Exposed}", upgrade) : null);
    }

    private static bool IsBefore35(string version) => ReportedVersion.Parse(version) is { Minor: < 5 };
}
