using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Etcd.TestKit;

namespace Twin;

/// <summary>A server process that was started by a plan.</summary>
internal sealed class Server : IDisposable
{
    private static readonly TimeSpan s_startLimit = TimeSpan.FromSeconds(40);

    private readonly Process _process;
    private readonly StringBuilder _log = new();

    public Server(string program, Plan plan)
    {
        ProcessStartInfo start = OurProgram.StartInfo(program);
        (start.RedirectStandardError, start.WorkingDirectory) = (true, plan.Folder);
        foreach (string variable in start.Environment.Keys.Where(IsSetting).ToArray())
            start.Environment.Remove(variable);
        foreach ((string variable, string value) in plan.Variables)
            start.Environment[variable] = value;
        Deliver(plan, start);
        _process = Process.Start(start)!;
        _process.ErrorDataReceived += (_, line) =>
        {
            lock (_log)
                _log.AppendLine(line.Data);
        };
        _process.BeginErrorReadLine();
    }

    public bool IsRunning => !_process.HasExited;

    public string Log
    {
        get
        {
            lock (_log)
                return _log.ToString();
        }
    }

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

    public async Task StopAsync()
    {
        RealTool.Run("/bin/kill", [$"{_process.Id}"]);
        await _process.WaitForExitAsync().WaitAsync(s_startLimit);
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private static bool IsSetting(string variable) =>
        variable.StartsWith("ETCD", StringComparison.Ordinal) || variable.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase);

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
