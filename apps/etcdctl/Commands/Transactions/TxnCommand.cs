using Etcd.Cli;
using Etcd.Client;
using Etcd.Protocol.Rpc;
using Etcdctl.Cli;

namespace Etcdctl.Commands.Transactions;

/// <summary><c>txn</c>: three lists from standard input, each ended by an empty line.</summary>
internal static class TxnCommand
{
    public static Command Create() => new Command
    {
        Use = "txn [options]",
        Short = "Txn processes all the requests in one transaction",
        Group = CommandGroup.KeyValue,
        Run = RunAsync,
    }.With(Flag.Bool("interactive", value: false, "Input transaction in interactive mode", 'i'));

    private static async Task RunAsync(Invocation invocation)
    {
        if (invocation.Arguments.Count != 0)
            throw Invocation.BadArguments("txn command does not accept argument");
        var request = new TxnRequest();
        Prompt(invocation, "compares:");
        var typed = new TypedInput(invocation.Terminal.In);
        // A buffer would also take the password, which follows the transaction.
        string user = invocation.Globals.Text("user");
        bool asksPassword = user.Length > 0 && !user.Contains(':') && invocation.Globals.Text("password").Length == 0;
        var lines = new TxnLines(asksPassword ? typed : new BufferedStream(typed));
        foreach (string line in lines.ReadList(TxnParser.OpenQuote))
            request.Compare.Add(TxnParser.ParseCompare(line));
        Prompt(invocation, "success requests (get, put, del):");
        foreach (string line in lines.ReadList(WordSplitter.OpenQuote))
            request.Success.Add(TxnParser.ParseOperation(line));
        Prompt(invocation, "failure requests (get, put, del):");
        foreach (string line in lines.ReadList(WordSplitter.OpenQuote))
            request.Failure.Add(TxnParser.ParseOperation(line));
        EtcdClient client = await invocation.ConnectAsync();
        invocation.Printer.Txn(await client.Kv.TxnAsync(request, invocation.Interrupted));
    }

    private static void Prompt(Invocation invocation, string text)
    {
        if (!invocation.Flags.IsOn("interactive"))
            return;
        invocation.Terminal.Out.WriteLine(text);
        invocation.Terminal.Out.Flush();
    }
}
