namespace Etcd.Console;

/// <summary>The settings of a member's console.</summary>
public sealed record ConsoleOptions
{
    /// <summary><c>--enable-console</c>.</summary>
    public bool IsEnabled { get; set; } = true;

    /// <summary><c>--cluster-name</c>.</summary>
    public string ClusterName { get; set; } = "";
}
