using Etcd.Cli;
using Etcd.Client;
using Etcd.Pki.Managed;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Errors;
using Etcdctl.Cli;
using Etcdctl.Commands.Archive;

namespace Etcdctl.Commands.Clients;

/// <summary><c>client revoke</c>: ends one key of a client.</summary>
internal static class RevokeCommand
{
    public static Command Create() => new()
    {
        Use = "revoke <name> <key>",
        Short = "Ends one key of a client, with all its certificates; the client's other keys go on",
        Long = """
            Ends every certificate for one key that `client list` shows, renewed ones included, and closes its connections at all
            members. The key cannot be certified for that client again. For an administrator's key it also withdraws the invitations
            that were made with it, and lists the keys that were issued with it. It needs root, and can be repeated.
            """,
        Run = RunAsync,
        CheckArguments = static arguments => arguments is [_, var key] && IssuedList.IsKeyName(key)
            ? null
            : "client revoke needs the client's name and one of its keys, as `etcdctl client list` shows them",
    };

    private static async Task RunAsync(Invocation invocation)
    {
        (string name, string key) = (invocation.Arguments[0], invocation.Arguments[1]);
        EtcdClient client = await invocation.ConnectAsync();
        ClientKey found = await FindAsync(invocation, client, name, key);
        await ClientCommands.ManagedAsync(client.Maintenance.RevokeKeyAsync(name, key, invocation.Interrupted));
        var confirmation = new Confirmation(invocation, client, key);
        KeySurvey after = await confirmation.RunAsync();
        int others = after.Keys.Count(one => one.Client == name && !one.IsRevoked);
        invocation.Terminal.Out.WriteLine($"Key {key} of client {KeyText.Name(name)} revoked; valid keys left: {others}");
        var departure = new Departure(invocation, client, name, confirmation, invocation.Terminal.Out);
        await departure.RunAsync(found.IsAdministrator);
        await new ArchiveWait(invocation, client).RunAsync("would bring the key back");
        invocation.Report(json => departure.WriteTo(json.Member("changed", !found.IsRevoked).Member("name", name).Member("key", key)));
    }

    /// <summary>A mistyped key must not look like a success.</summary>
    private static async Task<ClientKey> FindAsync(Invocation invocation, EtcdClient client, string name, string key)
    {
        bool IsWanted(ClientKey one) => one.Client == name && one.Key == key;

        try
        {
            KeysResponse known = await client.Maintenance.ListClientKeysAsync(invocation.Interrupted);
            // A key that is not on the list is known only to the members at which it was used.
            return known.Keys.FirstOrDefault(IsWanted) ?? (await KeySurvey.TakeAsync(invocation, client)).Keys.FirstOrDefault(IsWanted)
                ?? throw new ExitException(ExitCode.Error, $"client {KeyText.Name(name)} has no key {key}; see: etcdctl client list");
        }
        catch (EtcdClientException failure) when (failure.Code is StatusCode.Unimplemented or StatusCode.FailedPrecondition)
        {
            throw new ExitException(ExitCode.Error, failure.Code == StatusCode.FailedPrecondition
                ? failure.Description
                : $"{failure.Endpoint} runs an earlier release or Go's etcd, which revokes no key; name another in --endpoints");
        }
    }
}
