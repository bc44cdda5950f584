using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Client;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Joining;
using Etcdctl.Cli;

namespace Etcdctl.Commands.Clients;

/// <summary>Follows the end of an administrator's right: withdraws the invitations, and reports the keys that the administrator may still
/// hold (docs/secure/users.md#when-an-administrator-leaves).</summary>
/// <param name="output">Standard error for a command whose output Go's etcdctl defines.</param>
internal sealed class Departure(Invocation invocation, EtcdClient client, string user, Confirmation confirmation, ByteWriter output)
{
    private const string Root = "root", Rotation = "etcdctl pki rotate --stolen";

    private ReviewResponse _review = new();
    private ClientKey[] _left = [];

    private string Key => confirmation.Key;

    private string Who => Key.Length == 0 ? KeyText.Name(user) : $"the holder of {KeyText.Name(user)}'s key {Key}";

    /// <summary>Runs one of Go's commands that may end a user's right. Outside a managed cluster it prints nothing more.</summary>
    public static async Task FollowAsync(Invocation invocation, EtcdClient client, string user, Func<Task> change)
    {
        bool isManaged = await InviteCommands.MembersHaveCaKeysAsync(invocation, client) == true;
        bool wasAdministrator = isManaged && await IsAdministratorAsync(invocation, client, user);
        await change();
        invocation.Terminal.Out.Flush();
        if (!isManaged)
            return;
        var departure = new Departure(invocation, client, user, new Confirmation(invocation, client), invocation.Terminal.Error);
        await departure.RunAsync(wasAdministrator);
    }

    /// <summary>A caller without the right to ask has none for the change either, which then reports that.</summary>
    public static async Task<bool> IsAdministratorAsync(Invocation invocation, EtcdClient client, string user)
    {
        try
        {
            return (await new ClientAccounts(client.Auth, invocation.Interrupted).RolesOfAsync(user))?.Contains(Root) == true;
        }
        catch (EtcdClientException failure) when (failure.Is(EtcdError.PermissionDenied))
        {
            return false;
        }
    }

    /// <summary>To be called after the right has ended.</summary>
    /// <param name="wasAdministrator">Otherwise there is a report only if the records name the user, who was one earlier.</param>
    public async Task RunAsync(bool wasAdministrator)
    {
        try
        {
            var accounts = new ClientAccounts(client.Auth, invocation.Interrupted);
            wasAdministrator = wasAdministrator || (await accounts.ReadKeysAsync())?.NamesAsker(user) == true;
            if (!wasAdministrator)
                return;
            _review = await client.Cluster.ReviewInvitationsAsync(new ReviewRequest { User = user, Key = Key }, invocation.Interrupted);
            ReportInvitations();
            ReportKeys(await confirmation.RunAsync());
            ReportCas();
            // No record says who has granted a role or set a password.
            output.WriteLine($"These users have the role root: {string.Join(", ", _review.Administrators.Select(KeyText.Name))}. "
                + $"Change any password that {KeyText.Name(user)} has set or seen.");
        }
        catch (EtcdClientException failure) when (wasAdministrator)
        {
            string cause = failure.Code == StatusCode.Unimplemented ? $"{failure.Endpoint} runs an earlier release" : failure.Cause;
            invocation.End(CommandOutcome.Incomplete(
                $"the invitations and certificates that {Who} has asked for are not checked: {cause}. As another administrator, "
                + "withdraw what `etcdctl invitation list` shows, and look for that name in: etcdctl client list"));
        }
        catch (EtcdClientException)
        {
            // The user was not an administrator, so the command has done its job.
        }
    }

    public void WriteTo(JsonResult json) => json
        .Member("withdrawnInvitations", _review.Withdrawn.Select(static one => one.Name))
        .Member("usedInvitations", _review.Used.Concat(_review.UsedByUnknown).Select(MemberOf))
        .Objects("remainingKeys", _left, one => KeyText.Write(json, one));

    private static string MemberOf(IssuedInvitation used) => used.Name.Length > 0 ? used.Name : $"{used.MemberId:x}";

    private static string MembersOf(IEnumerable<IssuedInvitation> used) =>
        string.Join(", ", used.Select(MemberOf).Distinct(StringComparer.Ordinal).Select(KeyText.Name));

    private void ReportInvitations()
    {
        foreach (IssuedInvitation one in _review.Withdrawn)
        {
            string remark = one.Inviter.Length == 0 ? ", whose inviter is not recorded" : "";
            output.WriteLine($"Withdrew the invitation for {KeyText.Name(one.Name)}{remark}");
        }
    }

    private void ReportKeys(KeySurvey survey)
    {
        ClientKey[] valid = [.. survey.Keys.Where(static one => !one.IsRevoked)];
        ClientKey[] issued =
            [.. valid.Where(one => one.Issuers.Any(issuer => issuer.User == user && (Key.Length == 0 || issuer.Key == Key)))];
        ClientKey[] unknown = [.. valid.Where(static one => one.HasUnknownIssuer).Except(issued)];
        _left = [.. issued, .. unknown];
        List($"Issued by {Who}, who may have kept a copy:", issued);
        List($"Issued without a record, perhaps by {Who}:", unknown);
        if (_left.Length > 0)
        {
            invocation.End(CommandOutcome.Incomplete(
                $"{Who} may still have {Plural.Of(_left.Length, "valid key")}. Give each client that needs one a new key, with "
                + "`etcdctl client add NAME --out NEW-FOLDER`; then run the commands above"));
        }
        // The confirmation has named the other gaps.
        if (survey.Gaps.Where(confirmation.Accepts).ToArray() is [_, ..] gaps)
            invocation.End(CommandOutcome.Incomplete($"not every member has reported its keys: {string.Join("; ", gaps)}"));
        if (survey.AcceptsUnlisted)
        {
            invocation.End(CommandOutcome.Incomplete(
                "the CA was in use before the cluster began to list keys, so members also accept certificates that are not shown here. "
                + "To end that, run: etcdctl pki rotate"));
        }
    }

    private void List(string title, ClientKey[] keys)
    {
        if (keys.Length > 0)
            output.WriteLine(title);
        foreach (ClientKey one in keys)
        {
            output.WriteLine($"  {KeyText.Name(one.Client)}{(one.IsAdministrator ? ", an administrator" : "")}: {KeyText.Describe(one)}");
            output.WriteLine($"    {KeyText.RevokeCommand(one)}");
        }
    }

    private void ReportCas()
    {
        string joins = string.Join(", and ", new[]
        {
            _review.Used.Count > 0 ? $"{Who} has invited {MembersOf(_review.Used)}" : null,
            _review.UsedByUnknown.Count > 0 ? $"it is not recorded who has invited {MembersOf(_review.UsedByUnknown)}" : null,
        }.OfType<string>());
        if (joins.Length == 0)
        {
            output.WriteLine($"No join has given {Who} the CAs' keys. If a member's disk or an encrypted archive has, run: {Rotation}");
            return;
        }
        invocation.End(CommandOutcome.Incomplete(
            $"{Who} could have fetched the CAs' keys: a join hands them out, and {joins}. If they may have been copied, remove any "
            + $"member that you do not trust, and replace the CAs, after which every client needs a new certificate: {Rotation}"));
    }
}
