using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Reading;
using Etcd.Cli;
using Etcd.Client;
using Etcd.Foundation;
using Etcd.Pki.Managed;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Joining;
using Etcd.Protocol.Rpc;
using Etcdctl.Cli;
using Etcdctl.Commands.Clients;
using Etcdctl.Output;

namespace Etcdctl.Commands;

/// <summary><c>member invite</c> and <c>member replace</c>.</summary>
internal static class InviteCommands
{
    private const string Ttl = "ttl", Force = "force", PeerUrls = "peer-urls";

    private static readonly TimeSpan s_probeLimit = TimeSpan.FromSeconds(2), s_settling = TimeSpan.FromSeconds(15);

    public static Command Invite() => new Command
    {
        Use = "invite <memberName>",
        Short = "Prints the command that makes another machine a member",
        Long = """
            For a cluster that `etcd init` has created. The last word of the output is a token for `etcd join`. It works once, for this
            name, and gives its holder full control of the cluster. If a member of that name is down, the join replaces it.
            """,
        Run = InviteAsync,
        IsOwn = true,
        CheckArguments = OneName,
    }.With(TtlFlag());

    public static Command Replace() => new Command
    {
        Use = "replace <memberName|memberID>",
        Short = "Removes a member that is lost, and prepares its successor",
        Long = """
            In a cluster that `etcd init` has created, prints the `etcd join` command for the new member. In any other, adds a learner
            and prints the settings to start it with. Changes nothing if the member is running or too few of the others are.
            """,
        Run = ReplaceAsync,
        IsOwn = true,
        CheckArguments = OneName,
    }.With(
        TtlFlag(),
        Flag.Text(PeerUrls, "", "comma separated peer URLs for the learner, in a cluster without tokens (default: the old member's)"),
        Flag.Bool(Force, value: false, "Replace it even if it is running, or if other members do not respond to etcdctl"));

    /// <summary>Whether a cluster of <c>etcd init</c> has issued this client's certificate.</summary>
    public static bool IsManaged(Invocation invocation)
    {
        try
        {
            return invocation.Globals.Text("cert") is { Length: > 0 } file
                && Holder.Of(CertificateReader.ReadAll(InputFile.ReadText(file))[0]) is { MemberId: not 0 } or { Generation.Length: > 0 };
        }
        catch (PkiException)
        {
            return false; // A pipe can be read only once.
        }
    }

    /// <summary>Whether the cluster is a managed one. The certificate of an adopted cluster's client need not show that.</summary>
    /// <returns>Null if the cluster has not said.</returns>
    public static async Task<bool?> MembersHaveCaKeysAsync(Invocation invocation, EtcdClient client) => IsManaged(invocation) ? true
        : invocation.Globals.Text("cert").Length == 0 ? false
        : await SideQuestion.AskAsync(
            async token => (await client.Auth.RoleListAsync(token)).Roles.Contains(IssuedList.RoleName), invocation.Interrupted);

    /// <param name="hasStarted">If it has not, it has the keys only if <c>etcd join</c> added it and ran to its end.</param>
    public static void WarnOfKeys(Invocation invocation, bool hasStarted) => invocation.Terminal.Error.WriteLine(hasStarted
        ? "The removed member's disk has the keys of the CAs. If somebody else may have that disk, replace the CAs, unless those keys are "
            + "sealed under a key that stayed safe. Every client then needs a new certificate: etcdctl pki rotate --stolen"
        : "The removed member never started. If `etcd join` was run for it, delete the ca folder that the command wrote on that machine.");

    private static Flag TtlFlag() => Flag.Duration(Ttl, TimeSpan.FromMinutes(15), "How long the token can be used, at most 24h");

    private static string? OneName(IReadOnlyList<string> arguments) => arguments.Count == 1 ? null : "give the name of one member";

    private static InviteRequest RequestFor(Invocation invocation, string name)
    {
        TimeSpan ttl = invocation.Flags.Duration(Ttl);
        invocation.RequireSimpleOrJson();
        return ttl.TotalMilliseconds >= 1
            ? new InviteRequest { Name = name, TtlMs = (long)ttl.TotalMilliseconds }
            : throw Invocation.BadArguments("--ttl must be positive, such as 15m");
    }

    /// <summary>A request whose token nobody gets. It expires at once, so that it is not listed as an open invitation.</summary>
    private static InviteRequest ProbeOf(InviteRequest request) => new(request) { TtlMs = 1 };

    private static async Task InviteAsync(Invocation invocation)
    {
        InviteRequest request = RequestFor(invocation, invocation.Arguments[0]);
        EtcdClient client = await invocation.ConnectAsync();
        PrintInvitation(invocation, request, await AskAsync(client, request, invocation.Interrupted), isRemoved: false);
    }

    private static async Task<InviteResponse> AskAsync(EtcdClient client, InviteRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return await client.Cluster.InviteAsync(request, cancellationToken);
        }
        catch (EtcdClientException failure) when (failure.Code == StatusCode.FailedPrecondition)
        {
            throw new ExitException(ExitCode.Error, failure.Description);
        }
        catch (EtcdClientException failure) when (failure.Code == StatusCode.Unimplemented)
        {
            throw new ExitException(
                ExitCode.Error,
                $"{failure.Endpoint} is Go's etcd, which makes no tokens; name another member in --endpoints, "
                    + "or use `etcdctl member add`");
        }
    }

    /// <summary>Asks for an invitation unless the cluster makes none. An adopted cluster does, although its clients may have
    /// certificates from before.</summary>
    private static async Task<InviteResponse?> AskIfManagedAsync(Invocation invocation, EtcdClient client, InviteRequest request)
    {
        try
        {
            return invocation.Globals.Text("cert").Length == 0 ? null : await AskAsync(client, request, invocation.Interrupted);
        }
        catch (ExitException rejection) when (!IsManaged(invocation) && rejection.Message.Contains(" no tokens;", StringComparison.Ordinal))
        {
            return null;
        }
    }

    private static async Task ReplaceAsync(Invocation invocation)
    {
        InviteRequest request = RequestFor(invocation, invocation.Arguments[0]);
        EtcdClient client = await invocation.ConnectAsync();
        IList<Member> members = (await client.Cluster.ListAsync(isSerializable: false, invocation.Interrupted)).Members;
        Member old = await FindAsync(invocation, client, members, request);
        string[]? urls = invocation.Flags.Text(PeerUrls) is { Length: > 0 } given ? MemberCommands.CheckedUrls(given) : null;
        if (urls is not null
            && members.FirstOrDefault(other => other.ID != old.ID && other.PeerURLs.Intersect(urls).Any()) is { } owner)
        {
            throw new ExitException(ExitCode.Error, $"nothing was changed: --peer-urls names the member {NameOf(owner)}");
        }
        await CheckAsync(invocation, client, members, old);
        (request.Name, request.RemovingId) = (old.Name.Length > 0 ? old.Name : request.Name, old.ID);
        // First: the removal may end this client's certificate.
        InviteResponse? invitation = await AskIfManagedAsync(invocation, client, urls is null ? request : ProbeOf(request));
        if (invitation is not null && urls is not null)
            throw Invocation.BadArguments("--peer-urls has no use in this cluster: `etcd join --address` gives the new address");
        if (invitation is null && members.FirstOrDefault(other => other.ID != old.ID && other.IsLearner) is { } learner
            && !invocation.Flags.IsOn(Force))
        {
            string fix = await new Standby(invocation, invocation.Settings!).IsAsync(learner, client) == true
                ? "it is a standby, so check that all members have --max-learners=2 or more, and add --force"
                : $"run `etcdctl member promote {learner.ID:x}` first, or add --force if --max-learners allows more";
            throw new ExitException(
                ExitCode.Error, $"nothing was changed: {NameOf(learner)} is a learner, and one is allowed by default; {fix}");
        }
        MemberRemoveResponse removed = await WhenSettledAsync(invocation, () => client.Cluster.RemoveAsync(old.ID, invocation.Interrupted));
        if (!invocation.WritesJson)
            invocation.Printer.MemberRemove(old.ID, removed);
        if (invitation is null)
        {
            await AddLearnerAsync(invocation, client, request.Name, urls ?? [.. old.PeerURLs]);
            return;
        }
        invocation.Terminal.Out.Flush();
        WarnOfKeys(invocation, hasStarted: old.Name.Length > 0);
        invocation.Terminal.Error.Flush();
        PrintInvitation(invocation, request, invitation, isRemoved: true);
    }

    private static async Task<Member> FindAsync(Invocation invocation, EtcdClient client, IList<Member> members, InviteRequest request)
    {
        string word = request.Name;
        ulong? id = MemberArgument.Find(word, [.. members.Select(static member => (member.ID, member.Name))], ExitCode.Error);
        // One that has joined and never started is not listed by name, but its cluster can tell.
        if (id is null && members.Any(static member => member.Name.Length == 0)
            && await AskIfManagedAsync(invocation, client, ProbeOf(request)) is { Replaced: { } unstarted })
        {
            id = unstarted.ID;
        }
        return members.FirstOrDefault(member => member.ID == id) ?? throw new ExitException(
            ExitCode.Error, $"no member is called {KeyText.Name(word)}; the members are {string.Join(", ", members.Select(NameOf))}");
    }

    /// <summary>The cluster takes a learner only if the voters that are up would be a quorum with one voter more.</summary>
    private static async Task CheckAsync(Invocation invocation, EtcdClient client, IList<Member> members, Member old)
    {
        Member[] voters = [.. members.Where(other => other.ID != old.ID && !other.IsLearner)];
        if (voters.Length == 0)
            throw new ExitException(ExitCode.Error, $"{NameOf(old)} is the only voter; add another member first, or restore a backup");
        if (invocation.Flags.IsOn(Force))
            return;
        bool[] isUp = await Task.WhenAll(voters.Prepend(old).Select(member => RespondsAsync(client, member, invocation.Interrupted)));
        if (isUp[0])
            throw new ExitException(ExitCode.Error, $"nothing was changed: {NameOf(old)} is running; stop it first, or add --force");
        Member[] down = [.. voters.Where((_, i) => !isUp[i + 1])];
        if (voters.Length - down.Length < Math.Min(voters.Length, ((voters.Length + 1) / 2) + 1))
        {
            throw new ExitException(
                ExitCode.Error,
                $"nothing was changed: {string.Join(", ", down.Select(NameOf))} does not respond either, which puts the quorum at risk; "
                    + "start it first, or add --force if only etcdctl cannot reach it");
        }
    }

    private static async Task<bool> RespondsAsync(EtcdClient client, Member member, CancellationToken interrupted)
    {
        foreach (string url in member.ClientURLs)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(interrupted);
            limit.CancelAfter(s_probeLimit);
            try
            {
                if ((await client.Maintenance.StatusAsync(url, limit.Token)).Header.MemberId == member.ID)
                    return true;
            }
            catch (Exception silent) when (silent is EtcdClientException or OperationCanceledException)
            {
                interrupted.ThrowIfCancellationRequested();
            }
        }
        return false;
    }

    private static async Task AddLearnerAsync(Invocation invocation, EtcdClient client, string name, string[] urls)
    {
        string list = string.Join(',', urls);
        MemberAddResponse added;
        try
        {
            added = await WhenSettledAsync(invocation, () => client.Cluster.AddAsync(urls, isLearner: true, invocation.Interrupted));
        }
        catch (EtcdClientException failure)
        {
            throw new ExitException(
                ExitCode.Error,
                $"{KeyText.Name(name)} was removed, but no learner was added: {failure.Message}; "
                    + ShellLine.Of($"add it with: etcdctl member add {ShellLine.Operand(name, $"--learner --peer-urls={list}"):ready}"));
        }
        if (invocation.WritesJson)
        {
            new JsonPrinter(invocation.ResultOutput(), invocation.Globals.IsOn("hex")).MemberAdd(added);
            return;
        }
        invocation.Printer.MemberAdd(added);
        MemberCommands.PrintConfiguration(invocation, added, name, list, SettingsValue.ForEnvironment);
        invocation.Terminal.Out.WriteLine(
            $"\nStart it with these settings and an empty data directory. When it has caught up:\n"
            + $"  etcdctl member promote {added.Member.ID:x}");
    }

    /// <summary>Members reject changes for five seconds after one of them has connected.</summary>
    private static async Task<T> WhenSettledAsync<T>(Invocation invocation, Func<Task<T>> change)
    {
        long started = TimeProvider.System.GetTimestamp();
        while (true)
        {
            try
            {
                return await change();
            }
            catch (EtcdClientException failure) when (
                failure.Description == EtcdError.Unhealthy.Message && TimeProvider.System.GetElapsedTime(started) < s_settling)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(500), invocation.Interrupted);
            }
        }
    }

    private static void PrintInvitation(Invocation invocation, InviteRequest request, InviteResponse response, bool isRemoved)
    {
        string name = request.Name;
        if (invocation.WritesJson)
        {
            invocation.Report(json => json.Member("name", name).Member("expires", DateTimeOffset.FromUnixTimeMilliseconds(response.Expires))
                .Member("replaces", response.Replaced is { } member ? $"{member.ID:x}" : "").Member("token", response.Token));
            return;
        }
        string flags = "--address ADDRESS";
        if (response.Replaced is { } old)
        {
            if (!isRemoved)
                invocation.Terminal.Out.WriteLine($"{name} ({old.ID:x}) is down. The join will remove it and take its place.");
            flags = FlagsOf(old) ?? flags;
        }
        if (response.JoinFlags.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, ..] more)
            flags = ShellLine.Of($"{flags:ready} {more}");
        if (response.JoinFlags.Contains("--tpm", StringComparison.Ordinal))
            invocation.Terminal.Out.WriteLine("First put the key into that machine's memory, and export any login of a bucket or Vault.");
        if (response.NeedsMlDsa)
            invocation.Terminal.Out.WriteLine("The cluster uses ML-DSA, so that machine needs OpenSSL 3.5.");
        string within = GoDuration.Format(TimeSpan.FromMilliseconds(request.TtlMs));
        invocation.Terminal.Out.WriteLine($"Run this on the new machine within {within}, with its address:");
        invocation.Terminal.Out.WriteLine(ShellLine.Of($"  etcd join --name {name} {flags:ready}"));
        // In the command, the token would be in the process list and in the shell's history.
        invocation.Terminal.Out.WriteLine($"It asks for this token. Keep the token secret.\n  {response.Token}");
    }

    /// <summary>The flags that give the new member the URLs of the old one.</summary>
    private static string? FlagsOf(Member old)
    {
        if (!Uri.TryCreate(old.PeerURLs.FirstOrDefault(), UriKind.Absolute, out Uri? peer))
            return null;
        int clientPort = Uri.TryCreate(old.ClientURLs.FirstOrDefault(), UriKind.Absolute, out Uri? client) ? client.Port : 2379;
        return ShellLine.Of($"--address {peer.IdnHost}") + (clientPort == 2379 ? "" : ShellLine.Of($" --client-port {clientPort}"))
            + (peer.Port == 2380 ? "" : ShellLine.Of($" --peer-port {peer.Port}"));
    }

    private static string NameOf(Member member) => member.Name.Length > 0 ? KeyText.Name(member.Name) : $"{member.ID:x}";
}
