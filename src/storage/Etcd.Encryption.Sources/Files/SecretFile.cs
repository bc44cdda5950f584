using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Settings;

namespace Etcd.Encryption.Sources.Files;

/// <summary>A small file whose content no message may show. It is read anew each time, unless it is a pipe. Thread-safe.</summary>
/// <param name="what">For messages: "the key file".</param>
/// <param name="fixIfMissing">What to do if there is no such file.</param>
internal sealed class SecretFile(string path, string what, string fixIfMissing)
{
    private const int MostBytes = 64 * 1024;

    private volatile byte[]? _piped;

    public string Path => path;

    /// <summary>The content, if the caller has read it already.</summary>
    public byte[] Content { init => _piped = value; }

    /// <summary>The name of the credential of systemd that this file is a passing copy of.</summary>
    public string? Credential { get; init; }

    /// <returns>Null for an ordinary file.</returns>
    public string? HowToCorrectCredential() =>
        Credential is null ? null
        : $"to add the right key and keep the present key, {UnitCredential.HowToAddKey(Credential)}, then restart the member";

    public byte[] Read()
    {
        try
        {
            if (_piped is { } piped)
                return piped;
            byte[] content = SmallFile.Read(path, MostBytes, out bool isPipe);
            if (content.Length > MostBytes)
                throw Invalid.Key($"{this} has more than {MostBytes} bytes", "check that this is the right file");
            return isPipe ? _piped = content : content;
        }
        catch (Exception failure) when (failure is FileNotFoundException or DirectoryNotFoundException)
        {
            throw Invalid.Key(
                $"{this} does not exist",
                Credential is null ? fixIfMissing + SandboxHint() : $"the unit lacks it; {UnitCredential.HowToChange(Credential)}",
                failure);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw Unreadable(failure);
        }
    }

    /// <summary>Without the white space around it.</summary>
    public string ReadText() => TextFile.DecodePem(Read()).Trim();

    /// <summary>The group may read: that is how systemd passes credentials to a service.</summary>
    public void WarnIfExposed(IEnumerable<string> dataDirectories, Action<string, string> warn)
    {
        if (FileStatus.Read(path) is { IsStream: false } status && status.Permissions.HasFlag(UnixFileMode.OtherRead))
            warn($"every user of this machine may read {this}", ShellLine.Of($"chmod o= {path:path}"));
        if (dataDirectories.Where(static folder => folder.Length > 0).FirstOrDefault(IsInside) is { } around)
            warn($"{this} is inside {around}, so a copy of the data includes it", "move it to another disk, or use a credential of systemd");
    }

    public override string ToString() => $"{what} {path}";

    private bool IsInside(string folder) => path.StartsWith(
        System.IO.Path.TrimEndingDirectorySeparator(System.IO.Path.GetFullPath(folder)) + System.IO.Path.DirectorySeparatorChar,
        StringComparison.Ordinal);

    private string SandboxHint() => path.Split('/') is ["", "home" or "root" or "tmp", ..] && Environment.GetEnvironmentVariable("NOTIFY_SOCKET") is not null
        ? "; the systemd unit hides /home, /root and /tmp, so keep it in /etc/etcd"
        : "";

    /// <summary>A closed folder may be somebody's home, which must not change its owner.</summary>
    private string FixFor(AccessProblem problem) => problem.IsClosedFolder
        ? ShellLine.Of($"install -o {problem.User} -m 400 {path:path} /etc/etcd/, and name that copy in the settings")
        : ShellLine.Of($"chown {problem.User} {problem.Path:path}");

    private KeyException Unreadable(Exception failure)
    {
        if (Directory.Exists(path))
            return Invalid.Key($"{this} is a directory", "name the file in it", failure);
        return AccessProblem.FindForReading(path) is { } problem
            ? Invalid.Key($"cannot read {this}: {problem.Reason}", FixFor(problem), failure)
            : Invalid.Key($"cannot read {this}: {failure.Message}", "check the file and its disk", failure);
    }
}
