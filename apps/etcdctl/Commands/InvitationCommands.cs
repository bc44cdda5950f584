using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Joining;
using Etcd.Protocol.Rpc;
using Etcdctl.Cli;
using Etcdctl.Commands.Clients;

namespace Etcdctl.Commands;

/// <summary><c>invitation list</c> and <c>invitation withdraw</c>.</summary>
internal static class InvitationCommands
{
    public static Command Create() => new Command
    {
        Use = "invitation <subcommand>",
        Short = "Lists and withdraws the invitations that `member invite` has made",
        Group = CommandGroup.Maintenance,
        IsOwn = true,
    }.Add(
        new Command
        {
            Use = "list",
            Short = "Lists the invitations whose tokens can still be used",
            Run = ListAsync,
            CheckArguments = static arguments => arguments.Count == 0 ? null : "invitation list accepts no arguments",
        },
        new Command
        {
            Use = "withdraw <memberName>",
            Short = "Cancels all unused tokens for a name",
            Long = """
                Cancels all unused tokens for this name. It succeeds if there is none, and does not remove a member that has joined.
                Exit code 1 if a member runs an earlier release, which would still accept the tokens.
                """,
            Run = WithdrawAsync,
            CheckArguments = static arguments => arguments.Count == 1 ? null : "give the name that was invited",
        });

    private static async Task ListAsync(Invocation invocation)
    {
        invocation.RequireSimpleOrJson();
        EtcdClient client = await invocation.ConnectAsync();
        IList<IssuedInvitation> open = await ExplainAsync(client.Cluster.ListInvitationsAsync(invocation.Interrupted));
        foreach (IssuedInvitation each in invocation.WritesJson ? [] : open)
        {
            invocation.Terminal.Out.WriteLine($"{each.Name}: valid until {DateTimeOffset.FromUnixTimeMilliseconds(each.Expires):u}, "
                + $"invited by {(each.Inviter.Length > 0 ? KeyText.Name(each.Inviter) : "an unrecorded user")}");
        }
        invocation.Report(json => Write(json, open));
    }

    private static async Task WithdrawAsync(Invocation invocation)
    {
        invocation.RequireSimpleOrJson();
        string name = invocation.Arguments[0];
        EtcdClient client = await invocation.ConnectAsync();
        IList<Member> members = (await client.Cluster.ListAsync(isSerializable: false, invocation.Interrupted)).Members;
        IList<IssuedInvitation> withdrawn = await ExplainAsync(client.Cluster.WithdrawInvitationsAsync(name, invocation.Interrupted));
        invocation.Terminal.Out.WriteLine(withdrawn.Count > 0
            ? $"Withdrew {Plural.Of(withdrawn.Count, "invitation")} for {name}"
            : $"There is no open invitation for {name}. If its token was used, `etcdctl member list` shows the member. "
                + "A token that a release up to sharp.4 has made is not recorded, and works until it expires.");
        invocation.Report(json => Write(json.Member("changed", withdrawn.Count > 0), withdrawn));
        bool?[] knows = await Task.WhenAll(members.Select(member => KnowsWithdrawalsAsync(invocation, member)));
        foreach (Member silent in members.Where((_, i) => knows[i] is null))
        {
            invocation.Terminal.Error.WriteLine($"warning: {KeyText.Name(silent.Name)} does not respond. "
                + "If it runs a release up to sharp.4, it accepts a withdrawn token.");
        }
        if (members.Where((_, i) => knows[i] == false).Select(static one => KeyText.Name(one.Name)).ToArray() is [_, ..] earlier)
        {
            throw new ExitException(
                ExitCode.Error,
                $"these members do not know of withdrawals, and may accept a token until it expires: {string.Join(", ", earlier)}; "
                    + "upgrade them. Tokens that they have made cannot be withdrawn: wait until those expire");
        }
    }

    /// <returns>Null if it does not respond.</returns>
    private static async Task<bool?> KnowsWithdrawalsAsync(Invocation invocation, Member member)
    {
        if (member.ClientURLs.Count == 0)
            return true;
        using EtcdClient client =
            (invocation.Settings! with { Endpoints = [member.ClientURLs[0]], IsLogging = false }).Create(invocation.Terminal);
        return await SideQuestion.AskAsync(
            async token => await client.Cluster.ListInvitationsAsync(token) is not null, invocation.Interrupted);
    }

    private static void Write(JsonResult json, IList<IssuedInvitation> invitations) => json.Objects("invitations", invitations, each =>
        json.Member("name", each.Name).Id("memberId", each.MemberId).Member("inviter", each.Inviter.Length > 0 ? each.Inviter : null)
            .Member("expires", DateTimeOffset.FromUnixTimeMilliseconds(each.Expires)));

    private static async Task<IList<IssuedInvitation>> ExplainAsync(Task<InvitationsResponse> call)
    {
        try
        {
            return (await call).Invitations;
        }
        catch (EtcdClientException failure) when (failure.Code is StatusCode.FailedPrecondition or StatusCode.Unimplemented)
        {
            throw new ExitException(ExitCode.Error, failure.Code == StatusCode.FailedPrecondition
                ? failure.Description
                : $"{failure.Endpoint} is Go's etcd or an earlier release, which does not record invitations; upgrade it");
        }
    }
}
