using System.Text.Json;
using static Setup.Machines;

namespace Setup.FollowedAdvice;

/// <summary>What an operator does to provoke a fix, to read it and to follow it (docs/internals/health.md#advice-is-followed).</summary>
internal static class OperatorSteps
{
    public static IReadOnlyList<string> Voters { get; } = ["a", "b", "c"];

    public static string Between(string text, string before, string after)
    {
        Assert.True(text.Contains(before, StringComparison.Ordinal), $"no \"{before}\" in\n{text}");
        return text.Split(before, 2)[1].Split(after)[0];
    }

    /// <summary>Starts the first member, and waits for the archive's base, so that a restore replays all that follows.</summary>
    public static async Task InitWithArchiveAsync(this Machines site, params string[] settings)
    {
        Directory.CreateDirectory(site.PathOf("a"));
        await File.WriteAllLinesAsync(site.PathOf("a/etcd.yaml"), settings, TestContext.Current.CancellationToken);
        await site.InitAsync("a", 1, "--archive-url $URL");
        await site.UntilAsync(As("a", "archive status"), "takes about");
    }

    public static Task<string> WritePlainSettingsAsync(this Machines site, string name, int host) => site.RunAsync($"""
        mkdir {name} && echo "export ETCDCTL_ENDPOINTS=http://$NET.{host}:2379" >{name}/etcdctl.env && cat >{name}/etcd.yaml <<END
        name: {name}
        data-dir: {name}/data
        archive-url: $URL
        listen-client-urls: http://$NET.{host}:2379
        advertise-client-urls: http://$NET.{host}:2379
        listen-peer-urls: http://$NET.{host}:2380
        initial-advertise-peer-urls: http://$NET.{host}:2380
        initial-cluster: a=http://$NET.1:2380,b=http://$NET.2:2380,c=http://$NET.3:2380
        END
        """);

    /// <summary>Follows the numbered steps of a rejected start. The last step has the flags of the next start.</summary>
    public static async Task FollowStepsAsync(this Machines site, string name, string rejection)
    {
        await site.UntilAsync($"etcd --config-file {name}/etcd.yaml 2>&1 | tee rejected.log", rejection);
        string[] steps = Between(site.Read("rejected.log"), ": 1. ", "\"").Split(["; 2. ", "; 3. ", "; 4. "], StringSplitOptions.None);
        foreach (string command in steps[..^1])
            await site.UntilAsync($"{command} && echo followed", "followed");
        foreach (string flag in steps[^1].Split(" --")[1..])
            await site.SetAsync(name, string.Join(": ", flag.Split('=', 2)));
        await site.StartAsync(name);
    }

    public static async Task JoinAsync(this Machines site, string name, int host, string flags = "")
    {
        await site.RunAsync($"{Join(name, host)} {flags}");
        await site.StartAsync(name);
    }

    public static async Task RunPrintedJoinAsync(this Machines site, string name, string invitation)
    {
        await site.RunAsync(PrintedJoin(name, invitation));
        await site.StartAsync(name);
    }

    /// <summary>The command of an invitation, with its token as input.</summary>
    public static string PrintedJoin(string name, string invitation) =>
        $"echo etcd1-{Between(invitation, "  etcd1-", "\n")} | etcd join --dir {name} {Between(invitation, "  etcd join ", "\n")}";

    /// <summary>Puts a line into a member's config file, in place of the line with the same key.</summary>
    /// <param name="section">Empty for the top level.</param>
    public static Task<string> SetAsync(this Machines site, string name, string line, string section = "")
    {
        string key = line.Split(':')[0], file = $"{name}/etcd.yaml";
        return site.RunAsync(section.Length == 0
            ? $"sed -i '/^{key}:/d' {file} && echo \"{line}\" >>{file}"
            : $"sed -i -e '/^{section}:/,/^[^ ]/{{/^  {key}:/d}}' -e \"/^{section}:/a\\  {line}\" {file}");
    }

    /// <summary>Changes a member's settings, and restarts it when the cluster can do without it.</summary>
    public static async Task RestartWithAsync(this Machines site, string name, params string[] lines)
    {
        await site.RepeatAsRootAsync($"etcdctl member ok-to-stop {name}");
        foreach (string line in lines)
            await site.SetAsync(name, line);
        await site.RestartAsync(name);
        await site.RepeatAsRootAsync($"etcdctl put restarted/{name} $(date +%N)");
    }

    /// <summary>Starts a managed cluster of the three voters, which has authentication on.</summary>
    public static async Task StartManagedClusterAsync(this Machines site, params string[] settings)
    {
        await site.InitWithArchiveAsync(settings);
        await site.JoinAsync("b", 2);
        await site.JoinAsync("c", 3);
        await site.UntilVotersAsync(3);
    }

    /// <summary>Starts the three voters without TLS and authentication.</summary>
    /// <param name="edit">A command that changes their config files first.</param>
    public static async Task StartPlainClusterAsync(this Machines site, string edit = "true")
    {
        await Task.WhenAll(Voters.Select((name, i) => site.WritePlainSettingsAsync(name, i + 1)));
        await site.RunAsync(edit);
        await Task.WhenAll(Voters.Select(name => site.StartAsync(name)));
        await site.UntilAsync(As("a", "archive status"), "takes about");
    }

    /// <summary>The fix that an item of <c>doctor --security</c> has for a member. Its paths are moved into the test's folder.</summary>
    public static async Task<(string Fix, string Command)> AskSecurityAsync(this Machines site, string id, string name)
    {
        await site.RunAsync($"{As("a", "doctor --security -w json")} | sed -E \"s,/(etc|var/log)/etcd,$PWD/{name},g\" >security.json");
        using var report = JsonDocument.Parse(site.Read("security.json"));
        JsonElement seen = report.RootElement.GetProperty("items").EnumerateArray().Single(item => item.GetProperty("id").ValueEquals(id))
            .GetProperty("observations").EnumerateArray().First(each => each.GetProperty("members") is var members
                && (members.GetArrayLength() == 0 || members.EnumerateArray().Any(member => member.ValueEquals(name))));
        return (seen.GetProperty("fix").GetString()!, seen.GetProperty("command").GetString()!);
    }

    /// <summary>Runs the commands of these items for a member, sets what they name, and restarts it.</summary>
    public static async Task FollowSecurityAsync(this Machines site, string name, params string[] ids)
    {
        foreach (string id in ids)
        {
            (string fix, string command) = await site.AskSecurityAsync(id, name);
            await site.RunAsync(command);
            string section = fix.Contains("\" under ", StringComparison.Ordinal) ? Between(fix, "\" under ", " ") : "";
            await site.SetAsync(name, Between(fix, "set \"", "\"").Replace(": URL", ": $URL", StringComparison.Ordinal), section);
        }
        await site.RestartWithAsync(name);
    }

    public static Task UntilPassedAsync(this Machines site, params string[] ids) => site.UntilAsync(
        $"{As("a", "doctor --security")} >report; cat report; echo passed=$(grep -cE '^passed +({string.Join('|', ids)}):' report)",
        $"passed={ids.Length}\n");

    public static Task<string> RunAsRootAsync(this Machines site, string command) =>
        site.RunAsync($". ./a/etcdctl.env && {command}");

    /// <summary>Runs a command until it succeeds, because members reject changes just after one has connected.</summary>
    public static Task RepeatAsRootAsync(this Machines site, string command) =>
        site.UntilAsync($". ./a/etcdctl.env && {command} && echo followed", "followed");

    /// <summary>Waits for the finding that has this text.</summary>
    public static async Task<(string Fix, string Command)> AskDoctorAsync(this Machines site, string text)
    {
        await site.UntilAsync($"{As("a", "doctor -w json")} | tee doctor.json", text);
        using var report = JsonDocument.Parse(site.Read("doctor.json"));
        JsonElement finding = report.RootElement.GetProperty("findings").EnumerateArray()
            .First(each => each.GetProperty("what").GetString()!.Contains(text, StringComparison.Ordinal));
        return (finding.TryGetProperty("fix", out JsonElement fix) ? fix.GetString()! : "", finding.GetProperty("cure").GetString()!);
    }

    /// <summary>Runs the command of the finding that has this text.</summary>
    /// <returns>What the finding says beside the command.</returns>
    public static async Task<string> FollowDoctorAsync(this Machines site, string text)
    {
        (string fix, string command) = await site.AskDoctorAsync(text);
        await site.RepeatAsRootAsync(command);
        return fix;
    }

    public static async Task EndHealthyAsync(this Machines site)
    {
        await site.UntilAsync(As("a", "doctor"), "healthy: ");
        await site.RestartAllAndRestoreAsync();
    }
}
