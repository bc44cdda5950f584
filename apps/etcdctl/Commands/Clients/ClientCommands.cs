using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Client;
using Etcd.Foundation;
using Etcd.Pki.Managed;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcdctl.Cli;
using Etcdctl.Commands.Archive;
using Etcdctl.Pki;
using Google.Protobuf;

namespace Etcdctl.Commands.Clients;

/// <summary><c>client</c> and its subcommands.</summary>
internal static class ClientCommands
{
    public static Command Create() => new Command
    {
        Use = "client <subcommand>",
        Short = "Adds, renews, revokes and removes the clients of a cluster that etcd init has made",
        IsOwn = true,
        Group = CommandGroup.Authentication,
    }.Add(
        AddCommand.Create(),
        RenewCommand.Create(),
        RevokeCommand.Create(),
        new Command
        {
            Use = "remove <name>",
            Short = "Deletes a client's user and role, which ends its certificates and closes its connections",
            Long = """
                Deletes a client's user, role and quotas, which ends its certificates and closes its connections. For an administrator it
                also withdraws the open invitations, and lists the keys that the administrator has issued, each with the command that
                revokes it. Exit code 3 while such keys remain, or if the administrator could have fetched the CAs' keys.
                """,
            Run = RemoveAsync,
            CheckArguments = static arguments => arguments.Count == 1 ? null : "client remove needs the client's name",
        },
        new Command
        {
            Use = "list",
            Short = "Lists the clients, their permissions, quotas and keys",
            Long = """
                Lists the clients with their permissions and quotas, and for each key who has asked for it and when it was last used. It
                asks every member for that. Exit code 3 if one does not respond.
                """,
            Run = ListAsync,
            CheckArguments = static arguments => arguments.Count == 0 ? null : "client list accepts no arguments",
        });

    /// <summary>A call of certificatepb.Certificates.</summary>
    public static async Task<T> ManagedAsync<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (EtcdClientException failure) when (failure.Code == StatusCode.Unimplemented)
        {
            throw new ExitException(
                ExitCode.Error,
                $"{failure.Endpoint} runs Go's etcd, which does not manage certificates; name a member with --ca-dir in --endpoints");
        }
        catch (EtcdClientException failure) when (failure.Code == StatusCode.FailedPrecondition)
        {
            throw new ExitException(ExitCode.Error, failure.Description);
        }
    }

    /// <returns>When the certificate ends.</returns>
    public static DateTimeOffset Store(ClientFiles files, CertificateResponse response, PublicKey key) => PkiCommands.Guard(
        () => files.Store((response.Certificate, response.Trusted, response.Header.MemberId), key, TimeProvider.System.GetUtcNow()));

    /// <summary>They count for nobody from now on, and leave less room for all other clients.</summary>
    private static async Task NameKeysLeftAsync(Invocation invocation, EtcdClient client, ByteString prefix)
    {
        KeyRange range = KeyRange.Prefix(prefix);
        var request = new RangeRequest { Key = range.Key, RangeEnd = range.End, CountOnly = true };
        if ((await client.Kv.RangeAsync(request, invocation.Interrupted)).Count is > 0 and var keys)
        {
            invocation.Terminal.Error.WriteLine(TerminalText.Printable(
                $"Its prefix {GoString.Quote(prefix.Span)} still has {Plural.Of(keys, "key")}. "
                + ShellLine.Of($"To see the room that they take: etcdctl du {prefix.ToStringUtf8():operand}")));
        }
    }

    private static async Task RemoveAsync(Invocation invocation)
    {
        string name = invocation.Arguments[0];
        EtcdClient client = await invocation.ConnectAsync();
        var accounts = new ClientAccounts(client.Auth, invocation.Interrupted);
        if (RenewCommand.OwnHolder(invocation) is Holder { Generation.Length: > 0 } own && own.Name == name)
            throw new ExitException(ExitCode.Error, "a client cannot remove itself; use root's etcdctl.env on a member");
        bool wasAdministrator = await Departure.IsAdministratorAsync(invocation, client, name);
        ClientAccount? account = await accounts.FindAsync(name);
        if (!await accounts.RemoveAsync(name))
            throw new ExitException(ExitCode.Error, $"there is no client {GoString.Quote(name)}; see: etcdctl client list");
        invocation.Terminal.Out.Write($"Client {KeyText.Name(name)} removed: its certificates are no longer accepted\n");
        foreach (ByteString prefix in account?.WrittenPrefixes ?? [])
            await NameKeysLeftAsync(invocation, client, prefix);
        var confirmation = new Confirmation(invocation, client);
        var departure = new Departure(invocation, client, name, confirmation, invocation.Terminal.Out);
        await departure.RunAsync(wasAdministrator);
        await confirmation.RunAsync();
        await new ArchiveWait(invocation, client).RunAsync("would bring the client back");
        invocation.Report(json => departure.WriteTo(json.Member("changed", true).Member("name", name)));
    }

    private static async Task ListAsync(Invocation invocation)
    {
        EtcdClient client = await invocation.ConnectAsync();
        IReadOnlyList<ClientAccount> clients = await new ClientAccounts(client.Auth, invocation.Interrupted).ListAsync();
        KeySurvey survey = clients.Count == 0 ? new([], []) : await KeySurvey.TakeAsync(invocation, client);
        ILookup<string, ClientKey> keys = survey.Keys.ToLookup(static key => key.Client, StringComparer.Ordinal);
        invocation.ResultOutput().Write(invocation.WritesJson ? ToJson(clients, keys) : string.Concat(clients.Select(ToText)));
        if (survey.Gaps.Count > 0)
        {
            string lack = survey.HasResponse ? "a key may have been used later than shown" : "the keys are not shown";
            invocation.End(CommandOutcome.Incomplete($"{lack}: {string.Join("; ", survey.Gaps)}"));
        }

        string ToText(ClientAccount one) => $"{KeyText.Name(one.Role.Client)}: {one.Rights}\n"
            + string.Concat(keys[one.Role.Client].Select(static key => $"  key {key.Key}: {KeyText.Describe(key)}\n"));
    }

    private static string ToJson(IReadOnlyList<ClientAccount> clients, ILookup<string, ClientKey> keys)
    {
        using var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartArray();
            foreach (ClientAccount client in clients)
                client.WriteTo(json, keys[client.Role.Client]);
            json.WriteEndArray();
        }
        return Encoding.UTF8.GetString(text.ToArray()) + "\n";
    }
}
