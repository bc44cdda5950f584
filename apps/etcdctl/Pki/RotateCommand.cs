using Etcd.Certificates.Keys;
using Etcd.Cli;
using Etcd.Foundation;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Protocol.Certificates;
using Etcdctl.Cli;

namespace Etcdctl.Pki;

/// <summary><c>pki rotate</c>: a new CA for a running cluster, in three stages; or by <see cref="ManagedRotation"/>.</summary>
internal static class RotateCommand
{
    private const string SelfSigned = "self-signed";
    private const string CopyMembers = "copy every NAME/ssl to its member; members read the files at the next handshake";
    private const string CopyClients = "copy client/ and every clients/NAME to the clients";
    private const string RestartGo = "restart members that run Go's etcd, one after the other: they read CAs only when they start";
    private const string RestartClients = "restart every client that runs: with the old ca.pem it rejects the members after stage 2";

    private static readonly string[] s_folderFlags = ["out", "stage", "ca-life", "life"];

    public static Command Create() => new Command
    {
        Use = "rotate [--stolen | --peers] [--key-type <type>] [--out <dir> [--stage 1|2|3]]",
        Short = "Replaces the CA of a running cluster without an outage",
        Long = """
            Without --out, replaces the CAs of a cluster that etcd init has made, through all steps. It needs root. It waits for members
            that are off and for clients that have not run etcdctl client renew, and names them. It may be interrupted and repeated,
            from any machine.

            With --out, replaces the CAs that pki up made. Copy the files after each stage.

              --stage 1  new CAs; everybody trusts old and new. Restart members that run Go's etcd.
              --stage 2  every certificate again, from the new CAs, for the same key. Restart clients.
              --stage 3  everybody forgets the old CAs. Restart members that run Go's etcd.

            Members read the files at the next handshake. After stage 2, the command asks the members which callers still use the old
            CA, and names them.

            Most programs read their CA file only when they start. So the old CA signs the new one, and they go on accepting the
            members until etcdctl pki retire. With --stolen it does not, and a cluster of etcd init renews no client.

            --peers --key-type ml-dsa-65 makes the members post-quantum among themselves, and --key-type ecdsa-256 takes that back.
            With --out, give these flags to stage 1.

            Every stage may be interrupted and repeated. Without --stage it tells how far the rotation has come.
            """,
        Run = RunAsync,
    }.With(
    [
        Flag.Text("out", "", "folder that pki up has written"),
        PkiCommands.PlainKeyFlag(),
        Flag.Number("stage", 0, "stage to carry out"),
        Flag.Bool("peers", value: false, "replace only the CA of the peers, or give them their own; clients are not affected"),
        Flag.Text(KeyTypes.Flag, "", $"kind of the new CAs' keys (default: as the old ones): {KeyTypes.Choices}"),
        Flag.Bool("force", value: false, "without --out: move the clients' CA to ML-DSA, which cuts off the clients that lack it"),
        Flag.Duration("ca-life", TimeSpan.FromHours(87600), "life of the new CA"),
        Flag.Duration("life", TimeSpan.FromHours(43800), "life of the new certificates"),
        Flag.Bool("stolen", value: false, "the old CAs' keys may be stolen: leave no trust in them, which cuts off running clients"),
        .. CompanyFlags.All(),
        Flag.Bool(SelfSigned, value: false, "leave the company's root, which cuts off the clients that trust only that root"),
        .. ManagedRotation.Flags,
    ]);

    private static Task RunAsync(Invocation invocation)
    {
        PkiCommands.RequireOpenSsl();
        CompanyFlags? company = PkiCommands.Guard(() => CompanyFlags.Read(invocation.Flags));
        var request = new RotateRequest { Stolen = invocation.Flags.IsOn("stolen"), SelfSigned = invocation.Flags.IsOn(SelfSigned) };
        if (company is not null && (request.Stolen || request.SelfSigned))
            throw Invocation.BadArguments("--stolen and --self-signed wait for no signature; rotate with --ca-request afterwards");
        KeySpec? type = PkiCommands.ReadKeyType(invocation.Flags);
        if (ManagedRotation.IsMeant(invocation, s_folderFlags))
        {
            request.Change = ChangeOf(invocation.Flags, type);
            return request.Change is { PeersOnly: true } && (request.Stolen || request.SelfSigned || company is not null)
                ? throw Invocation.BadArguments("--peers leaves the clients' CA, so it excludes --stolen and the flags of a company's root")
                : new ManagedRotation(invocation) { Company = company }.RunAsync(request);
        }
        return company is null && !request.SelfSigned ? RotateFolderAsync(invocation, type) : throw Invocation.BadArguments(
            "--ca-request, --ca-certificate and --self-signed are for a cluster that etcd init has made; source root's etcdctl.env");
    }

    private static CaChange? ChangeOf(FlagSet flags, KeySpec? type) => type is null && !flags.IsOn("peers") ? null : new CaChange
    {
        PeersOnly = flags.IsOn("peers"),
        KeyType = type is null ? "" : KeyTypes.NameOf(type),
        IsForced = flags.IsOn("force"),
    };

    private static async Task RotateFolderAsync(Invocation invocation, KeySpec? type)
    {
        FlagSet flags = invocation.Globals;
        string directory = flags.Text("out");
        if (directory.Length == 0 || invocation.Arguments.Count > 0)
        {
            throw Invocation.BadArguments(
                "pki rotate needs --out, and no arguments; for a cluster that etcd init has made, source root's etcdctl.env instead");
        }
        long stage = flags.Number("stage");
        if (stage is 1 or 2)
            PkiCommands.RejectPlainKeyOnSealedDisk(invocation, directory, "--out");
        var layout = new ClusterLayout(directory);
        var rotation = new CaRotation(directory, TimeProvider.System, PkiCommands.LogOf(invocation.Terminal))
        {
            EndsOldTrust = flags.IsOn("stolen"),
        };
        // Asked before stage 3 writes: members that run from this folder forget the old CA at once.
        bool asks = stage is 0 or 3 && rotation.ReplacesClientAuthority
            && PkiCommands.Guard(() => rotation.Completed) == RotationStage.Reissued;
        IReadOnlyList<string> warnings = asks ? await OldCallers.FindAsync(invocation, layout) : [];
        if (stage is 1 or 2 && PkiCommands.Guard(() => rotation.BringsMlDsa(stage == 1 ? type : null)))
            warnings = await FolderMembers.CheckMlDsaAsync(invocation, layout);
        if (stage == 1 && type.IsMlDsa() && (!flags.IsOn("peers") || rotation.ReplacesClientAuthority))
            warnings = [.. warnings, KeyTypes.ClientWarning];
        PkiCommands.Guard(() =>
        {
            bool hadClients = rotation.ReplacesClientAuthority, wasShared = layout.SharesAuthority;
            IReadOnlyList<SetupAction> actions = stage switch
            {
                0 => [],
                1 => rotation.Begin(flags.IsOn("peers"), type, flags.Duration("ca-life")),
                2 => rotation.Reissue(flags.Duration("life")),
                3 => rotation.DropOld(),
                _ => throw Invocation.BadArguments("--stage is 1, 2 or 3"),
            };
            string[] next = stage == 3
                ? Last(hadClients, wasShared && !layout.SharesAuthority, rotation.ServesEarlierCas ? Retire(directory) : null)
                : Next(rotation, directory);
            SetupReport.Print(invocation, actions, next, warnings);
            return 0;
        });
    }

    /// <summary>What the operator does after the stage that is complete.</summary>
    public static string[] Next(CaRotation rotation, string directory)
    {
        string command = ShellLine.Of($"etcdctl pki rotate --out {directory}{(rotation.EndsOldTrust ? " --stolen" : ""):ready}");
        bool hasClients = rotation.ReplacesClientAuthority;
        return rotation.Completed switch
        {
            RotationStage.None when rotation.IsUnderWay =>
                [$"stage 1 was interrupted; repeat it: {command} --stage 1{(hasClients ? "" : " --peers")}"],
            RotationStage.None => [$"no rotation is under way; begin one: {command} --stage 1"],
            RotationStage.TrustBoth when rotation.WaitsForRetire =>
            [
                "stage 2 has left the server certificates as they are: the old CA cannot sign the new one",
                CopyMembers,
                .. Clients(hasClients, "restart every client that keeps running: with only the old CA it would reject new ones"),
                $"then: {Retire(directory)}",
            ],
            RotationStage.TrustBoth =>
            [
                CopyMembers, RestartGo,
                .. Clients(hasClients, rotation.EndsOldTrust ? [RestartClients] : []),
                $"then: {command} --stage 2",
            ],
            _ =>
            [
                $"{CopyMembers}, and none needs a restart",
                .. Clients(
                    hasClients,
                    "restart every client that keeps running (CoreDNS, Traefik, an API server): with the old certificate it is rejected "
                    + "when it reconnects after stage 3",
                    $"see which callers still use the old CA: {command}"),
                $"then: {command} --stage 3",
            ],
        };
    }

    private static string Retire(string directory) => ShellLine.Of($"etcdctl pki retire --out {directory}");

    /// <param name="retire">Null if the server certificates carry no cross-signed CA.</param>
    private static string[] Last(bool hadClients, bool hasNewSettings, string? retire) =>
    [
        .. hasNewSettings
            ? (string[])[
                "copy every folder NAME to its member, with etcd.conf and etcd.yaml, which name the CA of the peers",
                "restart every member, one after the other: only then are clients rejected at its peer port"]
            : [CopyMembers, RestartGo],
        .. Clients(hadClients, "clients that have the certificate of stage 2 need no restart"),
        .. retire is null ? [] : (string[])[$"programs that know only an earlier CA accept the members until you run: {retire}"],
        "the rotation is complete then",
    ];

    private static string[] Clients(bool areAffected, params string[] steps) =>
        areAffected ? [CopyClients, .. steps] : ["clients need no new files and no restart"];
}
