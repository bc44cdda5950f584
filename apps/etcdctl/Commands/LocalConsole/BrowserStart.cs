using System.ComponentModel;
using System.Diagnostics;
using Etcd.Cli;
using Etcd.Foundation.Platform;

namespace Etcdctl.Commands.LocalConsole;

/// <summary>Opens an address in the user's browser. Every user can read a command line, so the browser gets a private file that
/// redirects to the address.</summary>
internal sealed class BrowserStart(Terminal terminal) : IDisposable
{
    private DirectoryInfo? _folder;

    /// <summary>Null without a desktop, where xdg-open would start a text browser in this terminal.</summary>
    private string? Browser => Variable("BROWSER") ?? Os.DesktopOpener
        ?? ((Variable("DISPLAY") ?? Variable("WAYLAND_DISPLAY")) is null ? null : "xdg-open");

    public void Open(string address)
    {
        if (Browser is not { } browser)
            return;
        try
        {
            _folder = Directory.CreateTempSubdirectory("etcdctl-console-"); // With mode 0700.
            string file = Path.Combine(_folder.FullName, "open.html");
            File.WriteAllText(file, $"""<!doctype html><title>etcd</title><meta http-equiv="refresh" content="0;url={address}">""");
            Process.Start(Programs.Prepare(browser, file))!.Dispose();
        }
        catch (Exception problem) when (problem is Win32Exception or IOException or UnauthorizedAccessException)
        {
            terminal.Error.WriteLine($"Warning: no browser was started, so paste the address: {problem.Message}");
            terminal.Error.Flush();
        }
    }

    public void Dispose()
    {
        if (Directory.Exists(_folder?.FullName))
            _folder.Delete(recursive: true);
    }

    private string? Variable(string name) => terminal.Environment.GetValueOrDefault(name) is { Length: > 0 } value ? value : null;
}
