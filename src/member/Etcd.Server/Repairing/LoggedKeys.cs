using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Store.Backend;
using Etcd.Wal;

namespace Etcd.Server.Repairing;

/// <summary>Confirms the name in a damaged record by the write-ahead log, because a start has no index of the keys yet. Under a wrong
/// name, the record would be hidden from its real key, and that key would return an older value or none.</summary>
internal sealed class LoggedKeys(IFileSystem files, MemberOptions options)
{
    private IReadOnlyList<Entry>? _entries;

    /// <summary>Whether a request in the log names the key. Puts and deletions have it in the same field.</summary>
    /// <exception cref="Foundation.CorruptException">The log is damaged.</exception>
    public bool Has(KeyAtRevision record)
    {
        byte[] field = new byte[WireWriter.BytesFieldSize(PutRequest.KeyFieldNumber, record.Key.Length)];
        new WireWriter(field).WriteField(PutRequest.KeyFieldNumber, record.Key);
        _entries ??= WalReader.ValidSnapshots(files, options.LogDirectory) is [var oldest, ..]
            ? WalReader.Read(files, options.LogDirectory, oldest, options.Keys).Entries
            : [];
        return _entries.Any(entry => entry.Data.Span.IndexOf(field) >= 0);
    }
}
