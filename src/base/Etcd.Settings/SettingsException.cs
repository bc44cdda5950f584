namespace Etcd.Settings;

/// <summary>A file of settings cannot be used. The message names the file, and the line if there is one.</summary>
public sealed class SettingsException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>The unit is sound, but starts a script or a container and not etcd itself.</summary>
    public bool StartsOtherProgram { get; init; }
}
