using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.Versioning;
using Etcd.Audit.Writing;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Platform;
using Etcd.TestKit;

namespace Etcd.Audit.Tests;

/// <summary>What only a real file system has.</summary>
[SupportedOSPlatform("linux")]
public sealed class RealFileTests : IDisposable
{
    private const UnixFileMode GroupReads = FilePermissions.Private | UnixFileMode.GroupRead;

    private readonly TempDirectory _folder = new();
    private readonly FileTarget _target;
    private readonly string _path;

    public RealFileTests()
    {
        _path = _folder.Combine("audit.log");
        _target = new FileTarget(RealFileSystem.Instance, new AuditOptions { Path = _path }, TimeProvider.System, Logger.None);
        File.WriteAllText(_path, "old\n");
    }

    public void Dispose()
    {
        _target.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [OnlyOn(OsKind.Linux, "file owners")]
    public void NewFile_HasTheModeAndOwnerOfTheLast(bool isRotated)
    {
        _target.Reopen();
        File.SetUnixFileMode(_path, GroupReads);
        if (FileOwner.CanBeSet)
            new FileOwner(12, 34).Take(_path);
        FileOwner? owner = FileOwner.Of(_path);
        if (isRotated)
            _target.Rotate();
        else
            File.Delete(_path);
        Assert.True(_target.Reopen());
        Assert.Equal((0, GroupReads, owner), (new FileInfo(_path).Length, File.GetUnixFileMode(_path), FileOwner.Of(_path)));
    }

    [Fact, SystemTest]
    public void AppendOnlyFile_IsWritten_AndSaysThatItCannotBeRotated()
    {
        Assert.SkipUnless(TrySetAttribute("+a"), "needs root, chattr and a file system with that attribute");
        try
        {
            _target.Reopen();
            _target.Write("one\n"u8);
            _target.Rotate();
            Assert.False(_target.Reopen());
            _target.Write("two\n"u8);
            Assert.Equal("old\none\ntwo\n", File.ReadAllText(_path));
            Assert.NotNull(_target.RotationProblem);
        }
        finally
        {
            TrySetAttribute("-a");
        }
    }

    private bool TrySetAttribute(string attribute)
    {
        try
        {
            using Process chattr = Process.Start(
                new ProcessStartInfo("chattr", [attribute, _path]) { UseShellExecute = false, RedirectStandardError = true })!;
            chattr.WaitForExit();
            return chattr.ExitCode == 0;
        }
        catch (Win32Exception)
        {
            return false;
        }
    }
}
