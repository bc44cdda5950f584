using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Client;
using Etcd.Foundation;
using Etcd.Pki.Managed;
using Etcd.Pki.Text;
using Etcd.Protocol.Rpc;
using Etcdctl.Cli;
using Etcdctl.Commands.Clients;

namespace Etcdctl.Pki;

/// <summary><c>pki list</c>: who may connect to a managed cluster, and with which keys.</summary>
internal static class ListCommand
{
    public static Command Create() => new()
    {
        Use = "list",
        Short = "Lists the keys that a cluster of etcd init has certified",
        Long = """
            Lists every member and client with its keys. Members accept and renew no others. It needs root. To see a certificate's key:

              openssl x509 -in client.pem -noout -pubkey | openssl pkey -pubin -outform der | sha256sum | cut -c1-32
            """,
        Run = RunAsync,
        CheckArguments = static arguments => arguments.Count == 0 ? null : "pki list accepts no arguments",
    };

    private static async Task RunAsync(Invocation invocation)
    {
        EtcdClient client = await invocation.ConnectAsync();
        var accounts = new ClientAccounts(client.Auth, invocation.Interrupted);
        IssuedList list = await accounts.ReadKeysAsync() ?? throw new ExitException(
            ExitCode.Error, "this cluster keeps no list: its members run without --ca-dir");
        MemberListResponse members = await client.Cluster.ListAsync(isSerializable: false, invocation.Interrupted);
        IReadOnlyList<ClientAccount> clients = await accounts.ListAsync();
        Row[] rows =
        [
            .. members.Members.OrderBy(static member => member.Name, StringComparer.Ordinal).SelectMany(member => new[]
            {
                RowOf("member", member.Name.Length > 0 ? member.Name : $"{member.ID:x}", Holder.Member("", member.ID)),
                RowOf("root", member.Name.Length > 0 ? member.Name : $"{member.ID:x}", Holder.Operator(member.ID)),
            }),
            .. clients.Select(one => RowOf("client", one.Role.Client, Holder.Client(one.Role.Client, one.Role.Generation))),
        ];
        invocation.ResultOutput().Write(invocation.WritesJson ? ToJson(rows) : string.Concat(rows.Select(ToLine)));
        if (PkiCommands.Guard(new ClientFiles(invocation.Globals.Text("cert"), invocation.Globals.Text("cacert")).HasCaFromBeforeTheList))
        {
            invocation.End(CommandOutcome.Incomplete(
                "this list may be incomplete. The CA was in use before the cluster began to list keys, so members also accept "
                + "its client certificates that are not shown here. To end that, run: etcdctl pki rotate"));
        }

        Row RowOf(string kind, string name, Holder holder) =>
            new(kind, name, list.KeysOf(holder).Any(), [.. list.KeysOf(holder).Where(static key => key != IssuedList.NoKey)]);
    }

    private static string ToLine(Row row) => $"{(row.Kind == "root" ? "root on" : row.Kind)} {TerminalText.Printable(row.Name)}: " + (
        !row.IsListed ? "no key is listed yet, so members accept any certificate that the CA has issued for it"
        : row.Keys.Length == 0 ? ShellLine.Of($"no key; run: etcdctl client add {row.Name}")
        : string.Join(' ', row.Keys)) + "\n";

    private static string ToJson(Row[] rows)
    {
        GoJsonWriter json = new GoJsonWriter().BeginArray();
        foreach (Row row in rows)
        {
            json.BeginObject().Member("kind", row.Kind).Member("name", row.Name).Member("accepts", row.IsListed ? "listed" : "any")
                .Name("keys").Strings(row.Keys).EndObject();
        }
        return json.EndArray() + "\n";
    }

    private sealed record Row(string Kind, string Name, bool IsListed, string[] Keys);
}
