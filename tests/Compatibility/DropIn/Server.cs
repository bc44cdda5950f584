using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Etcd.TestKit;

namespace DropIn;

/// <summary>A server process that was started by a plan.</summary>
internal sealed class Server : IDisposable
{
    private static readonly TimeSpan s_startLimit = TimeSpan.FromSeconds(40);

    private readonly ServerProcess _process;

    public Server(string program, Plan plan)
    {
        ProcessStartInfo start = OurProgram.StartInfo(program);
        start.WorkingDirectory = plan.Folder;
        foreach (string variable in start.Environment.Keys.Where(NamesProxy).ToArray())
            start.Environment.Remove(variable);
        foreach ((string variable, string value) in plan.Variables)
            start.Environment[variable] = value;
        Deliver(plan, start);
        _process = new ServerProcess(start);
    }

    public bool IsRunning => !_process.HasExited;

    public string Log => _process.Log;

    /// <summary>Go logs the last of these lines when it has opened all its listeners, which ours does before the first.</summary>
    private bool IsServing => Log is var log && log.Contains("serving client traffic", StringComparison.Ordinal)
        && (log.Contains("none, .NET", StringComparison.Ordinal)
            || log.Contains("now serving peer/client/metrics", StringComparison.Ordinal));

    /// <returns>"yes", "no" if one has exited, or "hangs".</returns>
    public static async Task<string> WaitForAsync(Server[] servers)
    {
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < s_startLimit; await Task.Delay(10))
        {
            if (!servers.All(static server => server.IsRunning))
                return "no";
            if (servers.All(static server => server.IsServing))
                return "yes";
        }
        return "hangs";
    }

    public Task StopAsync() => Task.Run(_process.Stop);

    public void Dispose() => _process.Dispose();

    private static bool NamesProxy(string variable) => variable.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase);

    private static void Deliver(Plan plan, ProcessStartInfo start)
    {
        if (plan.Delivery == Delivery.ConfigFile)
        {
            File.WriteAllText(Path.Combine(plan.Folder, "etcd.yml"), Yaml(plan.Settings));
            start.ArgumentList.Add("--config-file=etcd.yml");
            return;
        }
        foreach ((string flag, object value) in plan.Settings)
        {
            string text = value as string ?? JsonSerializer.Serialize(value);
            if (plan.Delivery == Delivery.Flags)
                start.ArgumentList.Add($"--{flag}={text}");
            else
                start.Environment["ETCD_" + flag.ToUpperInvariant().Replace('-', '_')] = text;
        }
    }

    private static string Yaml(Dictionary<string, object> settings)
    {
        var text = new StringBuilder();
        foreach (IGrouping<string, KeyValuePair<string, object>> section in settings.GroupBy(static setting => SectionOf(setting.Key)))
        {
            text.Append(section.Key.Length == 0 ? "" : $"{section.Key}-transport-security:\n");
            foreach ((string flag, object value) in section)
                text.Append($"{(section.Key.Length == 0 ? flag : "  " + WithoutSide(flag))}: {JsonSerializer.Serialize(value)}\n");
        }
        return text.ToString();
    }

    private static string WithoutSide(string flag) => flag.StartsWith("peer-", StringComparison.Ordinal) ? flag["peer-".Length..] : flag;

    private static string SectionOf(string flag) =>
        WithoutSide(flag) is not ("cert-file" or "key-file" or "trusted-ca-file" or "client-cert-auth" or "auto-tls") ? ""
        : WithoutSide(flag) == flag ? "client" : "peer";
}
