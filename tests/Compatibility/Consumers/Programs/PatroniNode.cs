using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Etcd.TestKit;

namespace Consumers.Programs;

/// <summary>Patroni and the PostgreSQL that it looks after. The name of the leader stands in etcd.</summary>
internal sealed class PatroniNode : IDisposable
{
    private static readonly TimeSpan s_endLimit = TimeSpan.FromSeconds(10);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(5) };
    private readonly string _folder;
    private readonly string _logFile;
    private readonly string _settingsFile;
    private readonly string _store;
    private readonly string _programFolder = FindPostgres();
    private readonly int _restPort = Ports.Next();
    private readonly int _sqlPort = Ports.Next();
    private Process? _patroni;

    /// <param name="store">Patroni's section for the cluster state: <c>etcd: {…}</c> speaks v2, <c>etcd3: {…}</c> the JSON of v3.</param>
    public PatroniNode(string folder, string name, string store)
    {
        (Name, _folder, _store) = (name, Path.Combine(folder, name), store);
        (_logFile, _settingsFile) = ($"{_folder}.log", $"{_folder}.yml");
        // PostgreSQL refuses to run as root, so it runs as the user postgres, which needs access.
        File.SetUnixFileMode(folder, Mode("755"));
        Directory.CreateDirectory(_folder);
        File.SetUnixFileMode(_folder, Mode("777"));
    }

    public string Name { get; }

    public string Scope { get; init; } = "demo";

    /// <summary>Whether it is the Patroni of Debian 13, in place of the installed one.</summary>
    public bool IsOfDebian13 { get; init; }

    public int TtlSeconds { get; init; } = 30;

    public int RetrySeconds { get; init; } = 10;

    /// <summary>What Patroni and PostgreSQL wrote so far.</summary>
    public string Log => File.Exists(_logFile) ? File.ReadAllText(_logFile) : "";

    /// <summary>The TLS settings of a store. Also lets the user postgres read the files, which are in one folder.</summary>
    public static string TlsSettings(string authority, string certificate, string key)
    {
        foreach (string path in new[] { Path.GetDirectoryName(key)!, authority, certificate, key })
            File.SetUnixFileMode(path, Mode("755"));
        return $"protocol: https, cacert: '{authority}', cert: '{certificate}', key: '{key}'";
    }

    public void Start()
    {
        RealTool.RequireRoot();
        RealTool.Require("patroni", "patroni");
        File.WriteAllText(_settingsFile, SettingsText());
        // A copy, because the user postgres may have no access to the repository.
        if (IsOfDebian13)
            RealTool.Run("/bin/cp", ["-r", Scripts.RequireModulesOfDebian13(), $"{_folder}/modules"]).Succeeded();
        string[] command =
            ["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", .. Python(), "-m", "patroni", _settingsFile];
        // A file, not a pipe: PostgreSQL outlives Patroni and would hold a pipe open. Each exec keeps the process id.
        var start = new ProcessStartInfo("/bin/sh", ["-c", "exec \"$@\" >\"$0\" 2>&1", _logFile, .. command]);
        start.WorkingDirectory = start.Environment["HOME"] = _folder;
        _patroni = Process.Start(start)!;
    }

    /// <summary>Runs <c>patronictl</c>. It tries the members in the order of their ports, and not in a random one.</summary>
    public ToolResult Control(string[] arguments)
    {
        const string program = "import random; random.shuffle = list.sort; from patroni.ctl import ctl; ctl()";
        return RealTool.Run("/usr/bin/env", [.. Python(), "-c", program, "-c", _settingsFile, .. arguments]);
    }

    /// <summary>Whether it leads by its own word, which load balancers trust.</summary>
    public async Task<bool> LeadsAsync(CancellationToken cancellationToken)
    {
        using HttpResponseMessage? answer = await AskAsync("primary", cancellationToken);
        return answer?.StatusCode == HttpStatusCode.OK;
    }

    /// <summary>Its state, or null while it has none.</summary>
    public async Task<JsonNode?> StateAsync(CancellationToken cancellationToken)
    {
        using HttpResponseMessage? answer = await AskAsync("patroni", cancellationToken);
        return answer is null ? null : JsonNode.Parse(await answer.Content.ReadAsStringAsync(cancellationToken));
    }

    /// <summary>What a statement answers, without its line end; an error's text if it fails.</summary>
    public string Sql(string statement)
    {
        ToolResult result = RealTool.Run(
            Path.Combine(_programFolder, "psql"),
            ["-h", "127.0.0.1", "-p", _sqlPort.ToString(CultureInfo.InvariantCulture), "-U", "postgres", "-d", "postgres", "-qAtc", statement]);
        return (result.ExitCode == 0 ? result.Output : result.Error).TrimEnd('\n');
    }

    /// <summary>SIGKILL for Patroni and then for PostgreSQL, as when their machine dies.</summary>
    public void Kill()
    {
        if (_patroni is null)
            return;
        _patroni.Kill(entireProcessTree: true);
        _patroni.WaitForExit(s_endLimit);
        _patroni.Dispose();
        _patroni = null;
        string pidFile = Path.Combine(_folder, "data", "postmaster.pid");
        if (!File.Exists(pidFile))
            return;
        try
        {
            // Not Patroni's child: it detaches its server.
            using var postgres = Process.GetProcessById(int.Parse(File.ReadLines(pidFile).First(), CultureInfo.InvariantCulture));
            postgres.Kill(entireProcessTree: true);
            postgres.WaitForExit(s_endLimit);
        }
        catch (ArgumentException)
        {
            // It has ended by itself.
        }
    }

    public void Dispose()
    {
        Kill();
        _http.Dispose();
    }

    private async Task<HttpResponseMessage?> AskAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            return await _http.GetAsync($"http://127.0.0.1:{_restPort}/{path}", cancellationToken);
        }
        catch (Exception problem) when (problem is HttpRequestException or TaskCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return null; // Not up yet, or too busy to answer.
        }
    }

    private static string FindPostgres()
    {
        const string debian = "/usr/lib/postgresql"; // <version>/bin, not on PATH.
        string[] versions = Directory.Exists(debian) ? Directory.GetDirectories(debian) : [];
        return versions.Select(static version => Path.Combine(version, "bin")).FirstOrDefault(static bin => File.Exists(Path.Combine(bin, "postgres")))
            ?? Path.GetDirectoryName(RealTool.Require("postgres", "postgresql"))!;
    }

    private string[] Python() => ["env", $"PYTHONPATH={_folder}/modules", Scripts.Python];

    private static UnixFileMode Mode(string octal) => (UnixFileMode)Convert.ToInt32(octal, 8);

    /// <remarks>Patroni's rule: ttl ≥ loop_wait + 2 × retry_timeout. Shorter, and an election of etcd could cost the leader its place.</remarks>
    private string SettingsText() => $$$"""
        scope: {{{Scope}}}
        name: {{{Name}}}
        restapi: {listen: '127.0.0.1:{{{_restPort}}}', connect_address: '127.0.0.1:{{{_restPort}}}'}
        {{{_store}}}
        bootstrap:
          dcs:
            ttl: {{{TtlSeconds}}}
            loop_wait: 1
            retry_timeout: {{{RetrySeconds}}}
            postgresql: {use_pg_rewind: false, parameters: {max_connections: 20, shared_buffers: 16MB, fsync: 'off'}}
          initdb: [{auth-host: trust}, {auth-local: trust}, {encoding: UTF8}, {locale: C}, no-sync]
        postgresql:
          listen: 127.0.0.1:{{{_sqlPort}}}
          connect_address: 127.0.0.1:{{{_sqlPort}}}
          data_dir: {{{_folder}}}/data
          bin_dir: {{{_programFolder}}}
          pgpass: {{{_folder}}}/pgpass
          pg_hba: [host all all 127.0.0.1/32 trust, host replication all 127.0.0.1/32 trust]
          authentication: {superuser: {username: postgres}, replication: {username: replicator}}
          parameters: {unix_socket_directories: '{{{_folder}}}'}
        """;
}
