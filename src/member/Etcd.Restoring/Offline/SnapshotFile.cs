using System.IO.Compression;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;

namespace Etcd.Restoring.Offline;

/// <summary>A snapshot as <c>etcdctl snapshot save</c> leaves it, in a file or a pipe, perhaps compressed with gzip or zip.
/// It is read once.</summary>
public sealed class SnapshotFile : IDisposable
{
    /// <summary>The path that stands for standard input or output.</summary>
    public const string Standard = "-";

    private const int ChunkBytes = 1024 * 1024;

    private readonly string _path;
    private readonly IDisposable? _source;
    private readonly Reader _reader;
    private Stream? _unpacked;
    private ZipArchive? _zip;

    private SnapshotFile(string path, Reader reader, IDisposable? source) => (_path, _reader, _source) = (path, reader, source);

    private delegate int ReadNext(Span<byte> buffer, long position);

    /// <summary>It is a regular file and not compressed, so it can be opened as a database where it is.</summary>
    public bool IsPlain => _source is IFile && _unpacked is null;

    /// <summary>What is known of its length before it is read.</summary>
    public long LeastBytes => IsPlain ? ((IFile)_source!).Length : 0;

    /// <summary>It is in each of a database's first two pages.</summary>
    private static ReadOnlySpan<byte> DatabaseMagic => [0xED, 0xDA, 0x0C, 0xED];

    private Reader Content { get => field ?? _reader; set; }

    /// <param name="standardInput">Read if the path is <see cref="Standard"/>.</param>
    /// <exception cref="OfflineException">There is no such file, or it has a format that cannot be read.</exception>
    public static SnapshotFile Open(IFileSystem files, string path, Stream? standardInput = null)
    {
        SnapshotFile snapshot = OpenSource(files, path, standardInput);
        try
        {
            snapshot.Unpack();
            return snapshot;
        }
        catch (Exception failure)
        {
            snapshot.Dispose();
            if (failure is InvalidDataException damage)
                throw snapshot.Damaged(damage);
            throw;
        }
    }

    private static SnapshotFile OpenSource(IFileSystem files, string path, Stream? standardInput)
    {
        if (standardInput is not null && path == Standard && !files.FileExists(path))
            return new SnapshotFile(path, new Reader((buffer, _) => standardInput.Read(buffer)), source: null);
        if (!files.FileExists(path))
            throw new OfflineException(files.DirectoryExists(path) ? $"read {path}: is a directory" : $"open {path}: no such file or directory");
        if (FileStatus.IsStreamAt(path))
        {
            var pipe = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0);
            return new SnapshotFile(path, new Reader((buffer, _) => pipe.Read(buffer)), pipe);
        }
        IFile file = files.OpenFile(path, FileOpenMode.Read);
        return new SnapshotFile(path, new Reader((buffer, position) => file.Read(position, buffer)), file);
    }

    /// <summary>Reads to the end.</summary>
    /// <param name="target">Gets the database, without the checksum; null if only the checksum is of interest.</param>
    /// <exception cref="OfflineException">The compressed data is damaged.</exception>
    public SnapshotChecksum ReadInto(IFile? target, CancellationToken cancellationToken)
    {
        SnapshotChecksum checksum = Read(Write, cancellationToken);
        target?.SetLength(checksum.DatabaseBytes);
        return checksum;

        void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            target?.Write(offset, bytes);
            target?.StartSync();
        }
    }

    /// <summary>Reads to the end.</summary>
    /// <param name="take">Gets each part and its offset, also the checksum.</param>
    /// <exception cref="OfflineException">The compressed data is damaged.</exception>
    public SnapshotChecksum Read(Action<long, ReadOnlySpan<byte>> take, CancellationToken cancellationToken)
    {
        var checksum = new SnapshotChecksum();
        byte[] chunk = new byte[ChunkBytes];
        try
        {
            for (int read; (read = Fill(Content, chunk)) > 0;)
            {
                cancellationToken.ThrowIfCancellationRequested();
                // A pipe or a compressed file may be endless.
                if (checksum.Length == 0 && read == ChunkBytes && !IsPlain && chunk.AsSpan().IndexOf(DatabaseMagic) < 0)
                    throw new OfflineException($"read {_path}: invalid database", "it is not a snapshot; name another file");
                take(checksum.Length, chunk.AsSpan(0, read));
                checksum.Append(chunk.AsSpan(0, read));
            }
        }
        catch (InvalidDataException damage)
        {
            throw Damaged(damage);
        }
        return checksum;
    }

    public void Dispose()
    {
        _unpacked?.Dispose();
        _zip?.Dispose();
        _source?.Dispose();
    }

    private void Unpack()
    {
        byte[] start = _reader.Peek();
        // The directory of a zip archive is at its end, so a pipe cannot be read.
        _unpacked = PackedFormats.IsGzip(start) ? new GZipStream(_reader, CompressionMode.Decompress)
            : PackedFormats.IsZip(start) && _source is IFile ? OpenZip()
            : null;
        if (_unpacked is { } unpacked)
            start = (Content = new Reader((buffer, _) => Fill(unpacked, buffer))).Peek();
        if (PackedFormats.Find(start) is not var (what, command))
            return;
        throw _unpacked is null
            ? new OfflineException($"read {_path}: it is {what}", $"pipe it in, and give - as its name: {command} {_path} | etcdutl …")
            : new OfflineException($"read {_path}: its compressed content is {what}", "unpack the snapshot first, and name that file");
    }

    private Stream OpenZip()
    {
        try
        {
            _zip = ZipFile.OpenRead(_path);
            ZipArchiveEntry[] entries = [.. _zip.Entries.Where(static entry => entry.Name.Length > 0)];
            return entries is [{ IsEncrypted: false } only] ? only.Open() : throw new OfflineException(
                $"read {_path}: it is a zip archive {(entries.Length == 1 ? "with a password" : $"of {entries.Length} files")}",
                "unpack the snapshot first, and name that file");
        }
        catch (InvalidDataException unreadable)
        {
            throw new OfflineException(
                $"read {_path}: it is a zip archive that cannot be read: {unreadable.Message}",
                "if `unzip` cannot unpack it either, copy it again, or use another snapshot", unreadable);
        }
    }

    private OfflineException Damaged(InvalidDataException damage) => new(
        $"read {_path}: {(_zip is null ? "gzip" : "zip")}: invalid data", "the file is damaged: copy it again, or use another snapshot",
        damage);

    /// <returns>Less than the buffer's length only at the end.</returns>
    private int Fill(Stream content, Span<byte> buffer)
    {
        int filled = 0;
        try
        {
            for (int read; filled < buffer.Length && (read = content.Read(buffer[filled..])) > 0;)
                filled += read;
        }
        catch (InvalidDataException) when (_reader.HasEnded)
        {
            // It ends here like an uncompressed file that was cut off, so the checksum reports both with etcd's text.
        }
        return filled;
    }

    private sealed class Reader(ReadNext next) : SequentialStream
    {
        private ReadOnlyMemory<byte> _peeked;
        private long _position;

        public override bool CanRead => true;

        public bool HasEnded { get; private set; }

        /// <summary>The first bytes; the next reads return them again.</summary>
        public byte[] Peek()
        {
            byte[] first = new byte[PackedFormats.StartBytes];
            _peeked = first.AsMemory(0, ReadAtLeast(first, first.Length, throwOnEndOfStream: false));
            return first;
        }

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        public override int Read(Span<byte> buffer)
        {
            int count = Math.Min(_peeked.Length, buffer.Length);
            if (count > 0)
            {
                _peeked.Span[..count].CopyTo(buffer);
                _peeked = _peeked[count..];
                return count;
            }
            count = next(buffer, _position);
            _position += count;
            HasEnded |= count == 0 && !buffer.IsEmpty;
            return count;
        }
    }
}
