using System.IO.Compression;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;

namespace Etcd.Offline;

/// <summary>A snapshot as <c>etcdctl snapshot save</c> leaves it, in a file or a pipe, perhaps compressed with gzip.
/// It is read once.</summary>
public sealed class SnapshotFile : IDisposable
{
    /// <summary>The path that stands for standard input or output.</summary>
    public const string Standard = "-";

    private const int ChunkBytes = 1024 * 1024;

    // A database begins with zeros.
    private static readonly (byte[] Magic, string Tool)[] s_otherFormats =
        [([0x28, 0xb5], "zstd"), ([0xfd, 0x37], "xz"), ([0x42, 0x5a], "bzip2")];

    private readonly string _path;
    private readonly IDisposable? _source;
    private readonly Reader _reader;
    private readonly Stream _content;

    private SnapshotFile(string path, Reader reader, IDisposable? source)
    {
        (_path, _reader, _source) = (path, reader, source);
        byte[] magic = reader.Peek();
        if (Array.Find(s_otherFormats, format => magic.AsSpan().SequenceEqual(format.Magic)).Tool is { } tool)
        {
            source?.Dispose();
            throw new OfflineException($"read {path}: it is compressed with {tool}",
                $"pipe it in, and give - as its name: {tool} -dc {path} | etcdutl …");
        }
        _content = magic is [0x1f, 0x8b] ? new GZipStream(reader, CompressionMode.Decompress) : reader;
        IsPlain = source is IFile && _content == reader;
    }

    private delegate int ReadNext(Span<byte> buffer, long position);

    /// <summary>It is a regular file and not compressed, so it can be opened as a database where it is.</summary>
    public bool IsPlain { get; }

    /// <summary>What is known of its length before it is read.</summary>
    public long LeastBytes => IsPlain ? ((IFile)_source!).Length : 0;

    /// <param name="standardInput">Read if the path is <see cref="Standard"/>.</param>
    /// <exception cref="OfflineException">There is no such file, or it has a format that cannot be read.</exception>
    public static SnapshotFile Open(IFileSystem files, string path, Stream? standardInput = null)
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
        SnapshotChecksum checksum = Read((offset, bytes) => target?.Write(offset, bytes), cancellationToken);
        target?.SetLength(checksum.DatabaseBytes);
        return checksum;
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
            for (int read; (read = Fill(chunk)) > 0;)
            {
                cancellationToken.ThrowIfCancellationRequested();
                take(checksum.Length, chunk.AsSpan(0, read));
                checksum.Append(chunk.AsSpan(0, read));
            }
        }
        catch (InvalidDataException damage)
        {
            throw new OfflineException($"read {_path}: gzip: invalid data",
                "the file is damaged: copy it again, or use another snapshot", damage);
        }
        return checksum;
    }

    public void Dispose()
    {
        _content.Dispose();
        _source?.Dispose();
    }

    /// <returns>Less than the buffer's length only at the end.</returns>
    private int Fill(Span<byte> buffer)
    {
        int filled = 0;
        try
        {
            for (int read; filled < buffer.Length && (read = _content.Read(buffer[filled..])) > 0;)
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

        /// <summary>The first two bytes; the next reads return them again.</summary>
        public byte[] Peek()
        {
            byte[] first = new byte[2];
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
