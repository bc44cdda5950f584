using Etcd.Foundation.Platform;
using Etcd.Server.Boot;
using Microsoft.Win32.SafeHandles;

namespace Etcd.App.Commands.Rehearse;

/// <summary>The program that the member runs. Its file stays open, so that the one which was checked is the one which starts.</summary>
internal sealed class MemberProgram : IDisposable
{
    private const string Flag = $"--{RehearseCommand.GoProgram}";

    private readonly SafeFileHandle _file;

    /// <exception cref="BootException">It is unknown, or another user or a container could have replaced it.</exception>
    public MemberProgram(RunningMember member)
    {
        string link = $"/proc/{member.ProcessId}/exe";
        try
        {
            _file = File.OpenHandle(link);
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            throw new BootException("cannot see which program the member runs", $"name the server of Go's etcd with {Flag}", cause: hidden);
        }
        if (FindDoubt() is not { } doubt)
            return;
        Dispose();
        throw new BootException(
            $"the member's program {doubt}, so it is not started as {FileStatus.CurrentUser} without your consent",
            $"if you trust it, put {Flag}={link} right after `rehearse`; or name your own copy of Go's etcd there");
    }

    public string Path => $"/proc/{Environment.ProcessId}/fd/{_file.DangerousGetHandle()}";

    public void Dispose() => _file.Dispose();

    private string? FindDoubt() =>
        FileStatus.IdentityOf(new FileInfo(Path).LinkTarget!) != FileStatus.IdentityOf(Path) ? "is in a container, or its file was replaced"
        : FileOwner.Of(Path) is { UserId: not 0, IsCurrentUser: false } owner ? $"belongs to {owner.Name}"
        : null;
}
