using Etcd.Api.Pipeline;
using Etcd.Foundation.Memory;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Wire;
using Etcd.Server;
using Etcd.Store.Mvcc;

namespace Etcd.Api.Admission;

/// <summary>The memory that key-value requests need, from the number of keys in their ranges.</summary>
internal static class KeyCosts
{
    /// <exception cref="EtcdException">The request cannot fit even alone.</exception>
    public static Need Measure(IMember member, Call call, RequestOpKind kind)
    {
        MemoryAccountant memory = call.Connection.Accountant;
        var size = new Size(member, kind == RequestOpKind.Txn, memory);
        RequestRanges.Walk(kind, call.Message.Span, ref size);
        if (size.Bytes <= CallMemory.TinyBytes || size.Bytes <= memory.MostWorkBytes)
        {
            // A list of keys only saves time, so a request is not rejected for its memory.
            long listBytes = Math.Clamp(memory.MostWorkBytes - size.Bytes, 0, Math.Min(size.KeyListBytes, member.Kv.MaxKeyListBytes));
            return new Need(size.Bytes + listBytes, size.Keys >= ScanThreads.ManyKeys ? NeedKind.Scan : NeedKind.Keys);
        }
        memory.CountRejection(MemoryUse.Work);
        throw new EtcdException(
            size.KeptValueBytes > size.Bytes / 2 ? EtcdError.KeptValuesTooLarge
            : size.DeletedBytes > size.Bytes / 2 ? EtcdError.DeletionTooLarge
            : EtcdError.AnswerTooLarge);
    }

    private struct Size(IMember member, bool isTxn, MemoryAccountant memory) : IRangeVisitor
    {
        /// <summary>For each operation whose pairs stay in the store until they are sent. Nested transactions can have 100,000.</summary>
        private const int OperationBytes = 800;

        /// <summary>A value that is written again is in the batch and, with its neighbours, in the pages of the commit.</summary>
        private const double KeptValueCopies = 2.5;

        /// <summary>Keys that may be looked at.</summary>
        public long Keys { get; private set; }

        public long Bytes => KeptValueBytes + DeletedBytes + ListedBytes;

        /// <summary>What puts with <c>ignore_value</c> take.</summary>
        public long KeptValueBytes { get; private set; }

        public long DeletedBytes { get; private set; }

        public long KeyListBytes { get; private set; }

        private long ListedBytes { get; set; }

        public void Visit(in NamedRange range)
        {
            KeptValueBytes += range.KeepsValue ? (long)(KeptValueCopies * member.Kv.SizeOf(range.Key, []).LiveBytes) : 0;
            ListedBytes += range.IsShown && isTxn ? OperationBytes : 0;
            if (range.RangeEnd.IsEmpty)
                return;
            long keys = member.Kv.CountKeys(range.Key, range.RangeEnd, withDeleted: range.IsPast && range.MaxKeys >= ScanThreads.ManyKeys);
            Keys += keys;
            DeletedBytes += range.IsDeleted ? member.Kv.DeletionBytes(range.Key, range.RangeEnd, memory.MostWorkBytes - Bytes) : 0;
            ListedBytes += Math.Min(keys, range.MaxKeys) * range.BytesPerKey;
            KeyListBytes += range.IsKeysOnly ? Math.Min(keys, range.MaxKeys) * KeyList.BytesPerKey : 0;
        }
    }
}
