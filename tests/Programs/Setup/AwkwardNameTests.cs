using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Etcd.TestKit;

namespace Setup;

/// <summary>Every command gets awkward legal names and paths. They stay text on the terminal, in printed commands, in files and in JSON.
/// </summary>
/// <remarks>In a line, <c>$ODD</c> has all that a shell or YAML treats specially. <c>$WILD</c> also has an escape sequence and a line
/// break. A shell that runs a part of either creates the file <c>RAN</c>.</remarks>
public sealed partial class AwkwardNameTests
{
    private const string Odd = "-a b'c\"d$(touch RAN)`touch RAN`;touch RAN #e: %h\\né", Wild = Odd + "\e[31m\nFORGED";
    private const string Settings = "--config-file \"./$ODD/etcd.yaml\"", Key = "--encryption-key \"file:$PWD/$ODD.key\"";
    private const string Depot = "--depot-path \"./$WILD.depot\"", Login = ". \"./$ODD/etcdctl.env\"; ";

    /// <summary>Runs a command in a bash without programs, and prints the words that each program would get.</summary>
    private const string DryRun = """
        bash -c 'command_not_found_handle() { printf "%s\0" "$@" >&3; }; touch() { : >RAN; }; PATH=/none; eval "$PRINTED"' 3>&1; true
        """;

    private static readonly Dictionary<string, string> s_excused = new()
    {
        ["etcd rehearse"] = "it needs a member of Go's etcd",
        ["etcdctl console"] = "it takes no name, and serves until it is stopped",
        ["etcdctl encryption rotate"] = "it takes no name, and prints what encryption status prints",
        ["etcdctl archive unfence"] = "it takes no name",
    };

    private static readonly Example[] s_beforeStart =
    [
        new($"etcd init --name a --address $NET.1 --dir \"$ODD\" --cluster-name \"$WILD\" --archive-url \"$ARCHIVE\" {Key}"),
        new("etcd init --name w --address $NET.3 --dir \"$WILD\""),
        new("etcd init --name w --address $NET.3 --dir \"$WILD\"") { Fails = true },
        new($"etcd check {Settings}") { HasJson = true },
        new("etcd check --config-file \"$WILD/etcd.yaml\""),
        new("etcd check --config-file \"$WILD.missing\"") { Fails = true },
        new("etcd adopt --config-file \"$WILD/etcd.yaml\""),
        new("etcd secret set \"./$WILD\" \"./$WILD\"") { Fails = true },
        new($"etcdctl pki init {Depot} --passphrase= --key-bits 2048 --organization \"$WILD\""),
        new($"etcdctl pki new-cert h {Depot} --passphrase= --key-bits 2048"),
        new($"etcdctl pki sign h {Depot} --passphrase="),
        new($"etcdctl pki status {Depot}") { HasJson = true },
        new($"etcdctl pki chain h {Depot}"),
        new($"etcdctl pki export h {Depot} | tar -t"),
        new("etcdctl pki up --members x=$NET.4 --out \"$WILD.up\" --in-place --token \"$WILD\""),
        new("etcd check --config-file \"$WILD.up/x/etcd.yaml\""),
        new("etcdctl pki up --members x=$NET.4 --out \"$ODD.up\" --install-dir \"/$ODD\" --data-dir \"/etc/$ODD\""),
        new("etcdctl pki rotate --out \"$WILD.up\" --stage 1"),
        new("etcdctl pki retire --out \"$WILD.up\""),
        new("etcdctl pki check --role server --host h -- \"$WILD.pem\" \"$WILD.pem.key\"") { Fails = true, HasJson = true },
    ];

    private static readonly Example[] s_whileRunning =
    [
        new("etcdctl client add app --prefix \"$WILD\" --role \"$WILD\" --out \"$WILD.app\""),
        new("etcdctl client add app --prefix \"$WILD\" --read-only --out \"$WILD.app\"") { Fails = true },
        new("etcdctl client add api --kubernetes --prefix \"$WILD\" --out \"$ODD.api\""),
        new(". \"./$ODD.api/etcdctl.env\"; etcdctl client renew"),
        new("etcdctl client list") { HasJson = true },
        new("etcdctl client revoke app -- \"$WILD\"") { Fails = true },
        new("etcdctl client remove app"),
        new("etcdctl client remove -- \"$WILD\"") { Fails = true },
        new("etcdctl pki list") { HasJson = true },
        new("etcdctl doctor; etcdctl doctor --security") { Fails = true },
        new("etcdctl top --interval 10ms --count 1") { HasJson = true },
        new("etcdctl du && etcdctl du -- \"$WILD\""),
        new("etcdctl member ok-to-stop -- \"$WILD\"") { Fails = true },
        new("etcdctl archive status") { HasJson = true },
        new($"etcdctl archive revert \"$ARCHIVE\" {Key} --prefix \"$WILD\" --rev 2; true"),
        new("etcdctl history --diff -- \"$WILD\""),
        new("etcdctl archive revert --key-name \"$WILD\" --undo 3"),
        new("etcdctl encryption status"),
        new("etcdctl member invite -- \"$WILD\"") { Fails = true },
        new("etcdctl member replace -- \"$WILD\"") { Fails = true },
        new("etcdctl invitation withdraw -- \"$WILD\"") { Fails = true },
        new($"etcdctl member invite b | etcd join --name b --address $NET.2 --dir \"$WILD.b\" {Key} --token-file -"),
        new("etcdctl invitation list"),
    ];

    private static readonly Example[] s_afterStop =
    [
        new("etcdutl archive list \"$ARCHIVE\"") { HasJson = true },
        new("etcdutl archive list \"$ARCHIVE/missing\"") { Fails = true },
        new($"etcdutl archive verify \"$ARCHIVE\" {Key}"),
        new($"etcdutl archive export \"$ARCHIVE\" {Key} \"./$WILD.db\""),
        new($"etcdutl du {Key} \"./$WILD.db\""),
        new("etcdutl audit verify \"./$ODD/log\" --checkpoint \"./$WILD.missing\"") { Fails = true },
        new("etcdutl audit search \"./$ODD/log\"; true"),
        new($"etcdutl restore \"./$WILD.db\" {Key} --data-dir \"$WILD.data\" --name \"$WILD\" "
            + "--initial-cluster \"$WILD=http://$NET.5:2380,$WILD.2=http://$NET.6:2380\" --initial-advertise-peer-urls http://$NET.5:2380"),
        new($"etcdutl recover {Settings} --yes"),
        new($"etcdutl decrypt {Key} --data-dir \"$WILD.data\""),
    ];

    /// <summary>The manual has exactly the commands that Go's tools lack, which each tool's <c>CommandReferenceTests</c> checks against
    /// its tree. All others, such as <c>user delete</c> and those of cfssl, print Go's output.</summary>
    [Fact]
    public void EveryOwnCommand_IsTriedOrExcused()
    {
        string[] lines = [.. s_beforeStart.Concat(s_whileRunning).Concat(s_afterStop).Select(static each => each.Line + " ")];
        string[] commands = [.. Directory.GetFiles(Path.Combine(Golden.Root, "../../docs/reference/commands")).SelectMany(File.ReadLines)
            .Where(static line => line.StartsWith("## ", StringComparison.Ordinal)).Select(static line => line[3..])];

        Assert.Equal(
            s_excused.Keys.Order(StringComparer.Ordinal),
            commands.Where(command => !lines.Any(line => line.Contains(command + " ", StringComparison.Ordinal)))
                .Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task EveryCommand_WithAwkwardNames_KeepsThemText()
    {
        using var site = new Machines();
        List<string> faults = [];
        (site.Variables["ODD"], site.Variables["WILD"]) = (Odd, Wild);
        site.Variables["ARCHIVE"] = "file://" + Directory.CreateDirectory(site.PathOf(Odd.Replace('#', '-') + ".archive")).FullName;
        await site.RunAsync("""
            cp key "./$ODD.key" && chmod 600 "./$ODD.key" && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -utf8 \
              -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=clientAuth \
              -subj "/CN=$(printf %s "$WILD" | tail -c 40)" -out "./$WILD.pem" -keyout "./$WILD.pem.key" && chmod 644 "./$WILD.pem.key"
            """);
        await TryAsync(site, s_beforeStart, faults);
        await site.RunAsync(""". "./$WILD.up/x/etcd.conf" && test "$ETCD_INITIAL_CLUSTER_TOKEN" = "$WILD" """);
        await site.RunAsync(
            """mkdir root bin && ln -s /bin/true bin/systemctl && ROOT=root PATH=bin:$PATH sh "./$ODD.up/x/prepare.sh" """
                + "&& cat root/etc/systemd/system/etcd.service.d/pki.conf",
            "EnvironmentFile=/" + Odd.Replace("%", "%%", StringComparison.Ordinal), """c\"d""", """%%h\\né" """.TrimEnd());

        await site.StartAsync("a", $"etcd {Settings}");
        await site.UntilAsync($"{Login} etcdctl archive status && echo has-a-base", "has-a-base");
        await site.RunAsync(Login + """
            etcdctl put -- "$WILD" 1 && etcdctl put -- "$WILD" 2 && etcdctl role add -- "$WILD" \
              && etcdctl user add --no-password -- "$WILD" && etcdctl user grant-role -- "$WILD" root
            """);
        await TryAsync(site, s_whileRunning, faults, Login);
        await site.StopAsync("a");
        await TryAsync(site, s_afterStop, faults);

        Assert.True(faults.Count == 0, string.Join("\n\n", faults).Replace("\e", "<ESC>", StringComparison.Ordinal));
    }

    private static async Task TryAsync(Machines site, Example[] examples, List<string> faults, string login = "")
    {
        foreach (Example example in examples)
        {
            string output = await site.RunAsync($"{login}({example.Line}) </dev/null; echo \"[$?]\"");
            List<string> found = [.. RawControl().Matches(output).Select(static line => $"raw control character: {line.Value}")];
            if (output.EndsWith("[0]\n", StringComparison.Ordinal) == example.Fails)
                found.Add($"unexpected exit code: {output}");
            foreach (string command in PrintedCommand().Matches(output).Select(static match => match.Groups["command"].Value)
                .Where(static command => command.Contains("touch RAN", StringComparison.Ordinal)))
            {
                if (!await KeepsWordsAsync(site, command))
                    found.Add($"a shell splits or changes the name in: {command}");
            }
            if (example.HasJson)
            {
                string line = string.Join(
                    " -- ", example.Line.Split(" -- ").Select(static (part, at) => at == 0 ? $"{part} -w json" : part));
                JsonDocument.Parse(Encoding.UTF8.GetBytes(await site.RunAsync($"{login}{line} 2>/dev/null; true"))).Dispose();
            }
            foreach (string file in Directory.GetFiles(site.Folder.Path, "RAN", SearchOption.AllDirectories))
            {
                found.Add("a part of the name was executed");
                File.Delete(file);
            }
            faults.AddRange(found.Select(fault => $"$ {example.Line}\n{fault}"));
        }
    }

    /// <summary>Each word that has a part of the name must have its start and its end, and a program must not take it for a flag.</summary>
    private static async Task<bool> KeepsWordsAsync(Machines site, string command)
    {
        site.Variables["PRINTED"] = command.StartsWith(". ", StringComparison.Ordinal) ? "read-file" + command[1..] : command;
        string[] words = (await site.RunAsync(DryRun)).Split('\0');
        if (words is ["ssh", _, var remote, ..])
            return await KeepsWordsAsync(site, remote);
        int[] places = [.. Enumerable.Range(0, words.Length).Where(at => words[at].Contains("touch", StringComparison.Ordinal))];
        return places.Length > 0 && places.All(at => at > 0 && words[at].Contains("`touch RAN`;touch RAN ", StringComparison.Ordinal)
            && words[at].Contains("né", StringComparison.Ordinal)
            && (!words[at].StartsWith("-a", StringComparison.Ordinal) || words[at - 1][0] == '-'));
    }

    [GeneratedRegex(@"^(FORGED.*|.*[\p{Cc}-[\n\t]].*)$", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex RawControl();

    /// <summary>A command is the rest of its line, or stands between backticks or parentheses.</summary>
    [GeneratedRegex(
        @"(^ *|: +|[`(])(?<command>(etcd (?=--|[a-z-]+ --)|(etcdctl|etcdutl|cfssl|openssl|chmod|chown|install|mkdir|mv|rm|ls|ssh|scp|\.) )"
            + @"('[^'\n]*'|\\'|\$\(.*?\)|`touch RAN`|[^`)\n])*)",
        RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex PrintedCommand();

    private sealed record Example(string Line)
    {
        public bool Fails { get; init; }

        /// <summary>It changes nothing, so it runs again with <c>-w json</c>.</summary>
        public bool HasJson { get; init; }
    }
}
