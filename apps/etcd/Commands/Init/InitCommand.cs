using System.Net;
using System.Net.NetworkInformation;
using Etcd.App.Commands.Check;
using Etcd.App.Commands.Setup;
using Etcd.Certificates.Keys;
using Etcd.Cli;
using Etcd.Cryptography;
using Etcd.Encryption;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Hosting.Configuration;
using Etcd.Networking.Sockets;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Restoring;
using Etcd.Server.Boot;
using Etcd.Store.Membership;

namespace Etcd.App.Commands.Init;

/// <summary><c>etcd init</c> (docs/adr/0054-init-and-join.md).</summary>
internal static class InitCommand
{
    public static Command<CommandRun> Create()
    {
        var plan = new MemberPlan();
        return new Command<CommandRun>
        {
            Use = "init --name NAME --address ADDRESS [flags]",
            Short = """
                Creates a cluster with this machine as its first member: CAs for peers and for clients, certificates, settings, and a
                certificate for root. Authentication is on from the first start. With --from it brings a lost cluster back instead, with
                its data, CAs, clients and settings. Without --dir it prepares the packaged service, in /etc/etcd.
                """,
            Run = run => RunAsync(plan, run),
        }.With([.. PlanFlags.OfInit(plan), NewCas.TypeFlag(), .. CompanyFlags.All(), .. BackupFlags.All()]);
    }

    private static async Task RunAsync(MemberPlan plan, CommandRun run)
    {
        // The words are not shown: one may be a token.
        if (run.Arguments.Count > 0)
            throw new BootException("etcd init takes only flags", "put a time with spaces in quotes; to use a token, run etcd join");
        PlanFlags.Check(plan, run);
        var from = BackupFlags.Read(run);
        bool ifNeeded = run.Flags.IsOn(PlanFlags.IfNeeded);
        if (ifNeeded && from is not null)
            throw new UsageException("--if-needed cannot be used with --from: a member does not record which backup it came from");
        if (from is { IsCopy: true } && plan.Directory.Length > 0)
            AvoidUsedPorts(plan, run);
        KeySpec? type = NewCas.ReadType(run, from);
        var setup = new MemberSetup(plan, run);
        using FileStream held = setup.Lock();
        MemberRecord? record = setup.ReadRecord();
        if (ifNeeded && record is { Stage: MemberStage.Preparing, Secret.Length: > 0 })
        {
            throw new BootException(
                "this machine has begun to join a cluster", "repeat `etcd join`; to create another cluster instead, leave out --if-needed");
        }
        await (ifNeeded && record is { Stage: not MemberStage.Preparing }
            ? setup.ConfirmUnchangedAsync(record, invitation: null)
            : CreateAsync(plan, setup, record, from, type, run));
    }

    private static async Task CreateAsync(
        MemberPlan plan, MemberSetup setup, MemberRecord? record, BackupFlags? from, KeySpec? type, CommandRun run)
    {
        MemberFolder folder = setup.Folder;
        var company = CompanyFlags.Read(run.Flags);
        if (company is not null && from is not null)
            throw new UsageException("--from keeps the backup's CAs; to change them, run etcdctl pki rotate --ca-request afterwards");
        var cas = new NewCas(folder, company, type);
        if (type.IsMlDsa())
            cas.CheckMlDsa();
        setup.CheckNoSettings(record, "etcd init");
        setup.Tpm?.BindKey();
        // Random, so that two clusters from the same backup differ even at the same address.
        string token = "etcd-" + Convert.ToHexStringLower(SecureRandom.GetBytes(8));
        _ = PeerUrls.TryNormalize([folder.PeerUrl], out IReadOnlyList<string>? urls, out _);
        var self = new StoredMember(ClusterIdentity.InitialMemberId(urls ?? [], token)) { Name = plan.Name, PeerUrls = urls ?? [] };
        Dictionary<string, string> own = folder.OwnSettings();
        own["initial-cluster-token"] = token;
        await using ClusterRestore? restore = from is null ? null : new ClusterRestore(from, folder, own, run) { NewType = type };
        // First, because the next step stops the package's unused service and moves its store aside.
        if (restore is not null)
            await restore.OpenAsync(self);
        else if (run.Flags.IsOn(PlanFlags.IfNeeded))
            await RejectUsedArchiveAsync(own, folder, run);
        // A key that cannot seal shows before anything is written.
        if (restore is null && folder.OpenFiles().Protection.Seal is KeySeal { IsOn: true } seal)
            seal.EnsureKey(run.Interrupted);
        // What an interrupted restore has left is moved aside.
        if (from is null || record is null)
            setup.CheckNoData();
        setup.WarnOfHostName();
        (ClusterAuthority authority, ClusterSettings shared) =
            restore is null ? (cas.Choose(), new ClusterSettings()) : await restore.PrepareAsync(plan.Name);
        if (authority.HasMlDsa)
            cas.CheckMlDsa();
        // The four members that make a cluster of five can join before any of them is promoted.
        shared.Flags.TryAdd("max-learners", folder.Settings.Values.GetValueOrDefault("max-learners", "4"));
        // With --dir, several members may share a machine, and a port that they were not told of could collide.
        if (folder.IsPackaged)
            shared.Flags.TryAdd(SharedMetricsUrls.Key, SharedMetricsUrls.Default);

        setup.Begin(MemberSetup.Preparing);
        setup.ChangeSettings(merge => merge.Apply(own, shared));
        if (cas.TryRequest(authority, run))
            return;
        folder.WriteCertificates(authority, self.Id, otherEndpoints: []);
        string done = restore is null
            ? $"Created a cluster in {folder.Root}, with {plan.Name} as its first member."
            : await restore.CompleteAsync();
        setup.Finish(new MemberRecord(restore is null ? MemberStage.Founding : MemberStage.Running, self.Id, []));
        cas.CloseRequest();
        restore?.KeepReservation();
        run.Terminal.Out.WriteLine(done);
        await setup.ReportChangeAsync(self.Id, restored: restore?.Result);
        if (type.IsMlDsa())
            run.Note($"note: {KeyTypes.ClientWarning}");
        if (CompanyRequest.DescribeStrictClients(authority.Current.Client, TimeProvider.System.GetUtcNow()) is { } strict)
            run.Note($"warning: {strict}; give those the ca.pem of their bundle");
        run.Terminal.Out.WriteLine("Add a member:\n  etcdctl member invite NAME");
    }

    /// <summary>A script must not put an empty cluster in the place of a lost one. Without <c>--if-needed</c> the files are written all
    /// the same, because an operator may want to fill them with <c>etcdutl restore</c>.</summary>
    private static Task RejectUsedArchiveAsync(Dictionary<string, string> own, MemberFolder folder, CommandRun run)
    {
        const string Flag = SharedSettings.ArchiveUrl;
        if ((own.GetValueOrDefault(Flag) ?? folder.Settings.Values.GetValueOrDefault(Flag)) is not { Length: > 0 } url)
            return Task.CompletedTask;
        LocalMember.UseVariables(folder.Settings.Values, run.Terminal);
        return InProcessCheck.RejectUsedArchiveAsync(url, run.Interrupted);
    }

    /// <summary>A drill often runs beside the package's service, which has the default ports.</summary>
    private static void AvoidUsedPorts(MemberPlan plan, CommandRun run)
    {
        HashSet<int> used = [.. IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners()
            .Where(other => !IPAddress.TryParse(plan.Address, out IPAddress? own) || other.Address.Equals(own)
                || HostAddresses.IsWildcard(other.Address) || (!IPAddress.IsLoopback(own) && other.Address.Equals(IPAddress.Loopback)))
            .Select(static other => other.Port)];
        if (run.Flags.IsChanged("client-port") || run.Flags.IsChanged("peer-port") || !used.Overlaps([plan.ClientPort, plan.PeerPort]))
            return;
        while (used.Overlaps([plan.ClientPort, plan.PeerPort]))
            (plan.ClientPort, plan.PeerPort) = (plan.ClientPort + 100, plan.PeerPort + 100);
        run.Note($"note: the default ports are in use, so the copy gets {plan.ClientPort} and {plan.PeerPort}");
    }
}
