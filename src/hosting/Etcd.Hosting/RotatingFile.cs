using System.IO.Compression;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;

namespace Etcd.Hosting;

/// <summary>A log file that is renamed when it is full, to <c>name-2026-01-31T23-59-59.999.log</c>; a new one takes its place.</summary>
/// <remarks>Written by one thread at a time. A write is never split: it is a whole line.</remarks>
internal sealed class RotatingFile : SequentialStream
{
    private const string Gzip = ".gz";
    private const long Megabyte = 1024 * 1024;

    private readonly string _path;
    private readonly LogRotation _rotation;
    private readonly TimeProvider _clock;
    private readonly RotatedFiles _rotated;
    private FileStream _file;

    /// <exception cref="IOException">The file cannot be opened.</exception>
    public RotatingFile(string path, LogRotation rotation, TimeProvider clock)
    {
        (_path, _rotation, _clock) = (Path.GetFullPath(path), rotation, clock);
        _rotated = new RotatedFiles(RealFileSystem.Instance, _path, rotation.MaxAgeDays, rotation.MaxBackups) { Suffix = Gzip };
        _file = LogSetup.OpenFile(_path);
    }

    public override bool CanWrite => true;

    public override long Length => _file.Length;

    public override long Position { get => _file.Position; set => throw new NotSupportedException(); }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        if (_file.Position > 0 && _file.Position + buffer.Length > _rotation.MaxMegabytes * Megabyte)
            Rotate();
        _file.Write(buffer);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush() => _file.Flush();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _file.Dispose();
        base.Dispose(disposing);
    }

    private void Rotate()
    {
        DateTimeOffset now = _rotation.LocalTime ? _clock.GetLocalNow() : _clock.GetUtcNow();
        FileStream? next = null;
        try
        {
            string aside = _rotated.Add(now);
            next = CreateLike(aside, _path, FileOpenMode.OpenOrCreate);
            _file.Dispose(); // Windows would keep others from reading and deleting it.
            if (_rotation.Compress)
                Compress(aside);
            _rotated.RemoveOld(now);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The log continues in the same file, which grows. If that fails too, opening it reports the error.
        }
        next ??= LogSetup.OpenFile(_path); // First: if it fails, the next line tries again.
        _file.Dispose();
        _file = next;
    }

    /// <summary>Opens a new file with the owner, group, mode and ACL of <paramref name="model"/>.</summary>
    private static FileStream CreateLike(string model, string path, FileOpenMode mode)
    {
        using IFile created = RealFileSystem.Instance.OpenFile(path, mode, FilePermissions.Private);
        FileStream stream = LogSetup.OpenFile(path); // First: the model's mode may forbid it.
        try
        {
            using IFile last = RealFileSystem.Instance.OpenFile(model, FileOpenMode.Read);
            created.CopyRightsOf(last);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // It has the rights that this user may give. The log must continue.
        }
        return stream;
    }

    private static void Compress(string path)
    {
        using (FileStream source = File.OpenRead(path))
        using (var target = new GZipStream(CreateLike(path, path + Gzip, FileOpenMode.Truncate), CompressionLevel.Optimal))
            source.CopyTo(target);
        File.Delete(path);
    }
}
