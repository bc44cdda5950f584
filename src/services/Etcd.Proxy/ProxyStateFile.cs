using System.Buffers;
using System.Text.Json;
using Etcd.Foundation.Files;
using Etcd.Foundation.GoText;

namespace Etcd.Proxy;

/// <summary>Keeps the members' peer URLs for the next start of the proxy: <c>proxy/cluster</c> in the data directory, as
/// <c>{"PeerURLs":["http://…"]}</c>.</summary>
public sealed class ProxyStateFile(IFileSystem files, string directory)
{
    public string Path { get; } = System.IO.Path.Combine(directory, "cluster");

    /// <summary>Null if the proxy starts for the first time.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    /// <exception cref="IOException">It cannot be read.</exception>
    public IReadOnlyList<string>? Read()
    {
        if (!files.FileExists(Path))
            return null;
        using IFile file = files.OpenFile(Path, FileOpenMode.Read);
        byte[] text = new byte[file.Length];
        int length = file.Read(0, text);
        try
        {
            using JsonDocument document = JsonDocument.Parse(text.AsMemory(0, length));
            return [.. document.RootElement.GetProperty("PeerURLs").EnumerateArray().Select(static url => url.GetString()!)];
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            throw new InvalidDataException($"{Path}: {exception.Message}", exception);
        }
    }

    /// <summary>Replaces the file as a whole: written beside it, synced, renamed.</summary>
    /// <exception cref="IOException">The disk refuses.</exception>
    public void Write(IReadOnlyList<string> peerUrls)
    {
        var json = new ArrayBufferWriter<byte>();
        GoJson.WriteAscii(json, "{\"PeerURLs\":["u8);
        for (int i = 0; i < peerUrls.Count; i++)
        {
            if (i > 0)
                GoJson.WriteAscii(json, ","u8);
            GoJson.WriteString(json, peerUrls[i]);
        }
        GoJson.WriteAscii(json, "]}"u8);
        WholeFile.Replace(files, Path, json.WrittenSpan, draftSuffix: ".bak");
        files.SyncDirectory(directory);
    }
}
