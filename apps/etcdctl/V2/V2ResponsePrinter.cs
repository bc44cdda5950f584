using Etcd.Cli;
using Etcd.Client.V2;
using Etcdctl.Output;
using Etcdctl.V2.Cli;

namespace Etcdctl.V2;

/// <summary>Prints a response in the format that <c>--output</c> asks for.</summary>
internal static class V2ResponsePrinter
{
    private const string Deleted = "delete";

    /// <summary>For directories, which the simple format does not print.</summary>
    /// <returns>False: nothing was printed.</returns>
    public static bool PrintUnlessSimple(V2Run run, V2Response response)
    {
        bool isSimple = run.Globals.Text("output") == "simple";
        if (!isSimple)
            Print(run, response);
        return !isSimple;
    }

    public static void Print(V2Run run, V2Response response)
    {
        ByteWriter output = run.Terminal.Out;
        switch (run.Globals.Text("output"))
        {
            case "simple":
                output.WriteLine(response.Action == Deleted ? $"PrevNode.Value: {response.PreviousNode?.Value}" : response.Node.Value);
                break;
            case "extended":
                PrintExtended(output, response);
                break;
            case "json":
                PrintJson(output, response);
                break;
            case var other:
                // Compat: the exit code is 0, because the request itself has succeeded.
                run.Terminal.Error.Write($"Unsupported output format: {other}\n");
                break;
        }
    }

    private static void PrintExtended(ByteWriter output, V2Response response)
    {
        V2Node node = response.Node;
        output.Write($"Key: {node.Key}\nCreated-Index: {node.CreatedIndex}\nModified-Index: {node.ModifiedIndex}\n");
        if (response.PreviousNode is not null)
            output.Write($"PrevNode.Value: {response.PreviousNode.Value}\n");
        output.Write($"TTL: {node.TimeToLiveSeconds}\nIndex: {response.Index}\n");
        if (response.Action != Deleted)
            output.Write($"\n{node.Value}\n");
    }

    /// <remarks>Compat: this is the JSON of Go's client, with empty values and null lists, not that of the server.</remarks>
    private static void PrintJson(ByteWriter output, V2Response response)
    {
        var json = new ResponseJson(output);
        json.BeginObject();
        json.Always("action", response.Action);
        json.Object("node", response.Node, node => Write(json, node));
        if (response.PreviousNode is null)
            json.Null("prevNode");
        json.Object("prevNode", response.PreviousNode, node => Write(json, node));
        json.EndObject();
        json.EndLine();
    }

    private static void Write(ResponseJson json, V2Node node)
    {
        json.Always("key", node.Key);
        json.Bool("dir", node.IsDirectory);
        json.Always("value", node.Value);
        if (node.Nodes is null)
            json.Null("nodes");
        else
            json.AlwaysObjects("nodes", node.Nodes, child => Write(json, child));
        json.Always("createdIndex", (long)node.CreatedIndex);
        json.Always("modifiedIndex", (long)node.ModifiedIndex);
        json.Text("expiration", node.Expiration ?? "");
        json.Number("ttl", node.TimeToLiveSeconds);
    }
}
