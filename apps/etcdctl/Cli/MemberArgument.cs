using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Client;
using Etcd.Protocol.Errors;

namespace Etcdctl.Cli;

/// <summary>The member that an argument means: the one with that ID, or else the one with that name.</summary>
/// <remarks>The ID comes first, so that no name can redirect a script that was written for Go's tool.</remarks>
internal static class MemberArgument
{
    /// <returns>Null if the word means none of them.</returns>
    /// <exception cref="ExitException">Several members have that name.</exception>
    public static ulong? Find(string word, IReadOnlyList<(ulong Id, string Name)> members, int exitCode = ExitCode.BadArgs)
    {
        if (GoNumber.TryParseUnsignedHex(word, out ulong id, out _) && members.Any(member => member.Id == id))
            return id;
        // A member that has never started has no name, and a variable that is not set must not mean it.
        return members.Where(member => word.Length > 0 && member.Name == word).ToArray() switch
        {
            [] => null,
            [var only] => only.Id,
            var several => throw new ExitException(exitCode, $"\"{word}\" means several members; give the ID of one: {Describe(several)}"),
        };
    }

    /// <summary>For commands that Go's tool has. An ID that is not listed goes to the server, whose error scripts know.</summary>
    /// <param name="complaintOfGo">Makes Go's text from the reason why the word is not a number.</param>
    public static async Task<ulong> ResolveAsync(Invocation invocation, EtcdClient client, Func<string, string> complaintOfGo)
    {
        string word = invocation.Arguments[0];
        bool isNumber = GoNumber.TryParseUnsignedHex(word, out ulong id, out string problem);
        (ulong, string)[] members;
        try
        {
            members = [.. (await client.Cluster.ListAsync(isSerializable: true, invocation.Interrupted)).Members
                .Select(static member => (member.ID, member.Name))];
        }
        catch (EtcdClientException rejection) when (isNumber && rejection is { Fault: null, Code: not StatusCode.DeadlineExceeded })
        {
            return id;
        }
        return Find(word, members) ?? (isNumber ? id : throw Invocation.BadArguments(
            $"{complaintOfGo(problem)}; no member has that name either: the members are {Describe(members)}"));
    }

    public static string Describe(IEnumerable<(ulong Id, string Name)> members) =>
        TerminalText.Printable(string.Join(", ", members.Select(static member => $"{member.Name} ({member.Id:x})".Trim())));
}
