using Etcd.Cli.Text;
using Etcd.Client.V2;
using Etcdctl.Cli;
using Etcdctl.V2.Cli;

namespace Etcdctl.V2.Commands;

/// <summary><c>member</c>.</summary>
internal static class MemberCommands
{
    public static V2Command Create() => new("member", "member add, remove and list subcommands")
    {
        Children =
        [
            new V2Command("list", "enumerate existing cluster members") { IsPlainSpoken = true, Run = ListAsync },
            new V2Command("add", "add a new member to the etcd cluster") { ArgumentsText = "<name> <peerURL>", IsPlainSpoken = true, Run = AddAsync },
            new V2Command("remove", "remove an existing member from the etcd cluster") { ArgumentsText = "<memberID>", IsPlainSpoken = true, Run = RemoveAsync },
            new V2Command("update", "update an existing member in the etcd cluster") { ArgumentsText = "<memberID> <peerURLs>", IsPlainSpoken = true, Run = UpdateAsync },
        ],
    };

    private static async Task ListAsync(V2Run run)
    {
        if (run.Arguments.Count > 0)
            throw V2Run.Refused("No arguments accepted");
        V2Client client = await run.ConnectAsync();
        IReadOnlyList<V2Member> members = await run.LimitedAsync(client.Members.ListAsync);
        string leader = await LeaderAsync(run, client);
        foreach (V2Member member in members)
        {
            string peers = string.Join(',', member.PeerUrls);
            run.Terminal.Out.Write(member.Name.Length == 0
                ? $"{member.Id}[unstarted]: peerURLs={peers}\n"
                : $"{member.Id}: name={member.Name} peerURLs={peers} clientURLs={string.Join(',', member.ClientUrls)} isLeader={(member.Id == leader ? "true" : "false")}\n");
        }
    }

    private static async Task<string> LeaderAsync(V2Run run, V2Client client)
    {
        try
        {
            return (await run.LimitedAsync(client.Members.LeaderAsync)).Id;
        }
        catch (V2Exception problem)
        {
            throw V2Run.Refused($"Failed to get leader:  {problem.Message}");
        }
    }

    private static async Task AddAsync(V2Run run)
    {
        if (run.Arguments is not [string name, string peerUrl])
            throw V2Run.Refused("Provide a name and a single member peerURL");
        V2Client client = await run.ConnectAsync();
        V2Member added = await run.LimitedAsync(token => client.Members.AddAsync(peerUrl, token));
        run.Terminal.Out.Write($"Added member named {name} with ID {added.Id} to cluster\n");
        run.Terminal.Out.Flush();
        IReadOnlyList<V2Member> members = await run.LimitedAsync(client.Members.ListAsync);
        IEnumerable<string> cluster = members.SelectMany(member => member.PeerUrls.Select(url => $"{(member.Id == added.Id ? name : member.Name)}={url}"));
        run.Terminal.Out.Write(
            $"\nETCD_NAME={GoString.Quote(name)}\nETCD_INITIAL_CLUSTER={GoString.Quote(string.Join(',', cluster))}\nETCD_INITIAL_CLUSTER_STATE=\"existing\"\n");
    }

    private static async Task RemoveAsync(V2Run run)
    {
        if (run.Arguments is not [string word])
            throw V2Run.Refused("Provide a single member ID");
        V2Client client = await run.ConnectAsync();
        IReadOnlyList<V2Member> members = await run.LimitedAsync(client.Members.ListAsync);
        string id = IdOf(word, members);
        if (members.All(member => member.Id != id))
            throw V2Run.Refused($"Couldn't find a member in the cluster with an ID of {id}.");
        try
        {
            await run.LimitedAsync(token => client.Members.RemoveAsync(id, token));
        }
        catch (V2Exception problem)
        {
            throw V2Run.Refused($"Received an error trying to remove member {id}: {problem.Message}");
        }
        run.Terminal.Out.Write($"Removed member {id} from cluster\n");
    }

    private static async Task UpdateAsync(V2Run run)
    {
        if (run.Arguments is not [string word, string urls])
            throw V2Run.Refused("Provide an ID and a list of comma separated peerURL (0xabcd http://example.com,http://example1.com)");
        V2Client client = await run.ConnectAsync();
        string id = IdOf(word, await run.LimitedAsync(client.Members.ListAsync));
        await run.LimitedAsync(token => client.Members.UpdateAsync(id, urls.Split(','), token));
        run.Terminal.Out.Write($"Updated member with ID {id} in cluster\n");
    }

    /// <returns>The word itself if it means no member.</returns>
    private static string IdOf(string word, IReadOnlyList<V2Member> members)
    {
        (ulong, string)[] listed =
            [.. members.Select(static member => (GoNumber.TryParseUnsignedHex(member.Id, out ulong id, out _) ? id : 0, member.Name))];
        return MemberArgument.Find(word, listed) is { } found ? $"{found:x}" : word;
    }
}
