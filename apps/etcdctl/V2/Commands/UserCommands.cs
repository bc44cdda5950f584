using Etcd.Cli;
using Etcd.Client;
using Etcd.Client.V2;
using Etcdctl.Globals;
using Etcdctl.V2.Cli;

namespace Etcdctl.V2.Commands;

/// <summary><c>user</c>.</summary>
internal static class UserCommands
{
    private const string NewPassword = "New password: ";

    public static V2Command Create() => new("user", "user add, grant and revoke subcommands")
    {
        Children =
        [
            OnUser("add", "add a new user for the etcd cluster", AddAsync),
            OnUser("get", "get details for a user", GetAsync),
            new V2Command("list", "list all current users") { ArgumentsText = "<user>", IsPlainSpoken = true, Run = ListAsync },
            OnUser("remove", "remove a user for the etcd cluster", async (run, client, name) =>
            {
                await run.LimitedAsync(token => client.Auth.RemoveUserAsync(name, token));
                run.Terminal.Out.Write($"User {name} removed\n");
            }),
            OnRoles("grant", "grant roles to an etcd user", static (client, name, roles, token) => client.Auth.GrantAsync(name, roles, token)),
            OnRoles("revoke", "revoke roles for an etcd user", static (client, name, roles, token) => client.Auth.RevokeAsync(name, roles, token)),
            OnUser("passwd", "change password for a user", ChangePasswordAsync),
        ],
    };

    private static V2Command OnUser(string name, string summary, Func<V2Run, V2Client, string, Task> work) => new(name, summary)
    {
        ArgumentsText = "<user>",
        IsPlainSpoken = true,
        Run = async run => await work(run, await run.ConnectAsync(), UserOf(run)),
    };

    private static V2Command OnRoles(string name, string summary, Func<V2Client, string, IReadOnlyList<string>, CancellationToken, Task> work) => new(name, summary)
    {
        ArgumentsText = "<user>",
        Flags = [Flag.Text("roles", "", "List of roles to grant or revoke")],
        IsPlainSpoken = true,
        Run = async run =>
        {
            IReadOnlyList<string> roles = run.Flags.Find("roles")!.Values;
            if (roles.Count == 0)
                throw V2Run.Refused("No roles specified; please use `--roles`");
            string user = UserOf(run);
            V2Client client = await run.ConnectAsync();
            await run.LimitedAsync(token => work(client, user, roles, token));
            run.Terminal.Out.Write($"User {user} updated\n");
        },
    };

    private static string UserOf(V2Run run) => run.Arguments is [string name] ? name : throw V2Run.Refused("Please provide a username");

    private static async Task ListAsync(V2Run run)
    {
        if (run.Arguments.Count > 0)
            throw V2Run.Refused("No arguments accepted");
        V2Client client = await run.ConnectAsync();
        foreach (string name in await run.LimitedAsync(client.Auth.ListUsersAsync))
            run.Terminal.Out.WriteLine(name);
    }

    private static async Task AddAsync(V2Run run, V2Client client, string argument)
    {
        EtcdCredentials user = ClientSettings.Credential(argument, "", NewPassword, run.Terminal);
        await run.LimitedAsync(token => client.Auth.SetPasswordAsync(user.UserName, user.Password, token));
        run.Terminal.Out.Write($"User {user.UserName} created\n");
    }

    private static async Task GetAsync(V2Run run, V2Client client, string name)
    {
        V2User user = await run.LimitedAsync(token => client.Auth.GetUserAsync(name, token));
        // Compat: one extra space for each role. It comes from an old bug of Go's tool, and scripts expect it.
        run.Terminal.Out.Write($"User: {user.Name}\nRoles: {new string(' ', user.Roles.Count)}{string.Join(' ', user.Roles.Select(role => role.Name))}\n");
    }

    private static async Task ChangePasswordAsync(V2Run run, V2Client client, string name)
    {
        // The server would create a user that does not exist.
        if (!(await run.LimitedAsync(client.Auth.ListUsersAsync)).Contains(name))
            throw V2Run.Refused($"auth: User {name} does not exist.");
        string password = PasswordPrompt.CheckNew(PasswordPrompt.Ask(run.Terminal, NewPassword));
        await run.LimitedAsync(token => client.Auth.SetPasswordAsync(name, password, token));
        run.Terminal.Out.Write("Password updated\n");
    }
}
