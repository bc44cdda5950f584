using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Joining;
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
        IList<IssuedInvitation> withdrawn = await ExplainAsync(client.Cluster.WithdrawInvitationsAsync(name, invocation.Interrupted));
        invocation.Terminal.Out.WriteLine(withdrawn.Count > 0
            ? $"Withdrew {Plural.Of(withdrawn.Count, "invitation")} for {name}"
            : $"There is no open invitation for {name}. If its token was used, `etcdctl member list` shows the member.");
        invocation.Report(json => Write(json.Member("changed", withdrawn.Count > 0), withdrawn));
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
                : $"{failure.Endpoint} is Go's etcd, which has no invitations; name another member in --endpoints");
        }
    }
}
