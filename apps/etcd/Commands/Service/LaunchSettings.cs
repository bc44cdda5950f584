using Etcd.Hosting.Configuration;
using Etcd.Settings;

namespace Etcd.App.Commands.Service;

/// <summary>Reads a launch as its server would, from any working directory.</summary>
internal static class LaunchSettings
{
    /// <param name="configFile">Null if the settings are not from one.</param>
    /// <exception cref="SettingsException">The config file cannot be used.</exception>
    public static ParsedCommandLine Parse(this ServerLaunch launch, out string? configFile)
    {
        configFile = launch.ReadSettings(warn: static _ => { }).FilePath;
        return CommandLine.Parse(configFile is null ? launch.Arguments : ["--config-file", configFile], launch.Variables);
    }

    public static string PathOf(this ServerLaunch launch, string path) =>
        path.Length == 0 ? "" : Path.GetFullPath(Path.Combine(launch.WorkingDirectory, path));
}
