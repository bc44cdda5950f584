using Etcd.Foundation.Logging;
using static Etcd.Hosting.Configuration.FlagTables.FlagValues;

namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>What the server tells its operator, and where.</summary>
internal static class LoggingFlags
{
    private const string Logging = FlagSections.Logging;
    private static readonly string[] s_levels = ["info", "debug", "warn", "error", "panic", "fatal"];

    public static IReadOnlyList<Setting> All { get; } =
    [
        OneOf("logger", Logging, ["zap", "capnslog"], "Format of log lines in etcd 3.4.", Nowhere) with
        {
            Since = "3.4",
            NoEffect = "log lines have the format of etcd 3.5 and later",
        },
        List("log-outputs", Logging, "default", "Specify 'stdout' or 'stderr' or a comma separated list of output targets.", static (o, v) => o.LogOutputs = v) with { Since = "3.4" },
        new("log-level", Logging, SettingKind.Choice, "info", "Configures log level. Only supports debug, info, warn, error, panic, or fatal.", SetLevel) { Words = s_levels, Since = "3.4" },
        OneOf("log-format", Logging, ["json", "console"], "Configures log format. Only supports json, console.", static (o, v) => o.LogFormat = v) with { Since = "3.6" },
        Bool("enable-log-rotation", Logging, false, "Start a new log file when the current one is full. --log-outputs must name a single file.", static (o, v) => o.EnableLogRotation = v) with { Since = "3.5" },
        Text("log-rotation-config-json", Logging, LogRotation.DefaultJson, "Size at which a log file is full (maxsize, in MB), which old files are kept (maxage in days, maxbackups; 0 keeps all), whether their names have local time, and whether they are compressed.", static (o, v) => o.LogRotationConfigJson = v) with { Since = "3.5" },
        OneOf("metrics", Logging, ["basic", "extensive"], "Set level of detail for exported metrics, specify 'extensive' to include server side grpc histogram metrics.", static (o, v) => o.Metrics = v),
        Duration("warning-apply-duration", Logging, "100ms", "Warnings are generated if requests take more than this duration to apply.", static (o, v) => o.WarningApplyDuration = v) with { Since = "3.6" },
        Duration("warning-unary-request-duration", Logging, "300ms", "Log a warning for each unary call that takes longer than this.", static (o, v) => o.Grpc.SlowCall = v) with { Since = "3.6" },
        Bool("enable-pprof", Logging, false, "Serve CPU time per thread, memory and the command line under /debug/pprof/ on the client URLs, as text.", static (o, v) => o.Api.EnableProfiles = v),
        Bool("enable-distributed-tracing", Logging, false, "Send traces of gRPC calls to an OpenTelemetry collector.", static (o, v) => o.Tracing.IsOn = v) with { Since = "3.6" },
        Text("distributed-tracing-address", Logging, "localhost:4317", "Address of the collector, which must accept OTLP over gRPC without TLS.", static (o, v) => o.Tracing.Address = v) with { Since = "3.6" },
        Text("distributed-tracing-service-name", Logging, "etcd", "Service name in the traces. Use the same name for all members of a cluster.", static (o, v) => o.Tracing.ServiceName = v) with { Since = "3.6" },
        Text("distributed-tracing-instance-id", Logging, "", "Instance id in the traces. It must be different for each member.", static (o, v) => o.Tracing.InstanceId = v) with { Since = "3.6" },
        Integer("distributed-tracing-sampling-rate", Logging, 0, "Number of calls to trace per million. Calls whose client traces them are always traced.", static (o, v) => o.Tracing.SamplesPerMillion = v) with { Since = "3.6" },
    ];

    /// <summary>Compat: as zap reads levels, in any letter case, with its two further names and with nothing for info.</summary>
    private static string? SetLevel(ServerOptions options, string text)
    {
        string name = text.ToLowerInvariant() switch
        {
            "" => "info",
            "warning" => "warn",
            "dpanic" => "panic",
            var other => other,
        };
        if (!s_levels.Contains(name))
            return $"invalid value (one of: {string.Join(", ", s_levels)})";
        options.LogLevel = Enum.Parse<LogLevel>(name, ignoreCase: true);
        return null;
    }
}
