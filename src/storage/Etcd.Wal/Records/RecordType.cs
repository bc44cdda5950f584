namespace Etcd.Wal.Records;

/// <summary>What a record's data is.</summary>
internal enum RecordType
{
    Metadata = 1,
    Entry = 2,
    State = 3,

    /// <summary>No data; its checksum is the running one of all records before it. Begins every segment.</summary>
    Crc = 4,
    Snapshot = 5,

    /// <summary>Ours: the envelope of a segment's data key, after its metadata. No checksum covers a type, so this and the next differ from
    /// all others in several bits.</summary>
    Envelope = 88,

    /// <summary>Ours: consecutive entries, encrypted together.</summary>
    EncryptedEntries = 104,
}
