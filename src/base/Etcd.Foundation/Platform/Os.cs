using System.Runtime.Versioning;

namespace Etcd.Foundation.Platform;

/// <summary>Says which side of the seam this process uses: Linux, Windows, or any other Unix (docs/adr/0093-one-seam-for-the-system.md).
/// </summary>
public static class Os
{
    /// <summary>With this variable set to 1, Linux takes the side of macOS, so that tests can run it.</summary>
    public const string PortableVariable = "CHECK_ETCD_PORTABLE";

    private static readonly bool s_isPortable = Environment.GetEnvironmentVariable(PortableVariable) == "1";

    [SupportedOSPlatformGuard("linux")]
    public static bool IsLinux => OperatingSystem.IsLinux() && !s_isPortable;

    /// <summary>Whether files have Unix modes and owners, and processes have signals.</summary>
    [UnsupportedOSPlatformGuard("windows")]
    public static bool IsUnix => !OperatingSystem.IsWindows();

    /// <summary>As Go spells it.</summary>
    public static string Name =>
        OperatingSystem.IsLinux() ? "linux" : OperatingSystem.IsMacOS() ? "darwin" : OperatingSystem.IsWindows() ? "windows" : "freebsd";

    /// <summary>The program that opens a document, on a system that always has a desktop.</summary>
    public static string? DesktopOpener => OperatingSystem.IsMacOS() ? "open" : OperatingSystem.IsWindows() ? "explorer" : null;

    internal static OsFiles Files { get; } =
        OperatingSystem.IsWindows() ? new WindowsFiles() : IsLinux ? new LinuxFiles() : new UnixFiles();
}
