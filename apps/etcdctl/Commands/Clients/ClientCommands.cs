using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Etcd.Cli;
using Etcd.Client;
using Etcd.Pki.Managed;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Errors;
using Etcdctl.Cli;
using Etcdctl.Commands.Archive;
using Etcdctl.Pki;

namespace Etcdctl.Commands.Clients;

/// <summary><c>client</c> and its subcommands.</summary>
internal static class ClientCommands
{
    public static Command Create() => new Command
    {
        Use = "client <subcommand>",
        Short = "Adds, renews and removes the clients of a cluster that etcd init has made",
        IsOwn = true,
        Group = CommandGroup.Authentication,
    }.Add(
        AddCommand.Create(),
        RenewCommand.Create(),
        new Command
        {
            Use = "remove <name>",
            Short = "Deletes a client's user and role, which ends its certificates and closes its connections",
            Run = RemoveAsync,
            CheckArguments = static arguments => arguments.Count == 1 ? null : "client remove needs the client's name",
        },
        new Command
        {
            Use = "list",
            Short = "Lists the clients and their permissions",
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

    private static async Task RemoveAsync(Invocation invocation)
    {
        string name = invocation.Arguments[0];
        EtcdClient client = await invocation.ConnectAsync();
        var accounts = new ClientAccounts(client.Auth, invocation.Interrupted);
        if (RenewCommand.OwnHolder(invocation) is Holder { Generation.Length: > 0 } own && own.Name == name)
            throw new ExitException(ExitCode.Error, $"client {name} cannot remove itself; use root's etcdctl.env on a member");
        if (!await accounts.RemoveAsync(name))
            throw new ExitException(ExitCode.Error, $"there is no client \"{name}\"; see: etcdctl client list");
        await new ArchiveWait(invocation, client).RunAsync("would bring the client back");
        invocation.Terminal.Out.Write($"Client {name} removed: its certificates are no longer accepted\n");
        invocation.Report(json => json.Member("changed", true).Member("name", name));
    }

    private static async Task ListAsync(Invocation invocation)
    {
        var accounts = new ClientAccounts((await invocation.ConnectAsync()).Auth, invocation.Interrupted);
        IReadOnlyList<ClientAccount> clients = await accounts.ListAsync();
        invocation.ResultOutput().Write(invocation.WritesJson
            ? ToJson(clients)
            : string.Concat(clients.Select(static client => $"{client.Role.Client}: {client.Rights}\n")));
    }

    private static string ToJson(IReadOnlyList<ClientAccount> clients)
    {
        using var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartArray();
            foreach (ClientAccount client in clients)
                client.WriteTo(json);
            json.WriteEndArray();
        }
        return Encoding.UTF8.GetString(text.ToArray()) + "\n";
    }
}
