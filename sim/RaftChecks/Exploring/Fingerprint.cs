using System.Collections;
using System.Collections.Concurrent;
using System.Globalization;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.RaftChecks.Model;

namespace Etcd.RaftChecks.Exploring;

/// <summary>A hash of all that an object holds. It reads fields by reflection, so a new field of Raft counts by itself.</summary>
internal sealed class Fingerprint
{
    /// <summary>These do not change during an exploration, or matter only to a follower's ticks, which it does not use.</summary>
    private static readonly Type[] s_ignoredTypes =
        [typeof(RaftConfig), typeof(RaftLines), typeof(StateOwner), typeof(ClusterSetup), typeof(Delegate), typeof(ElectionJitter)];

    /// <summary>The drawn election timeout, and a statistic.</summary>
    private static readonly string[] s_ignoredFields = [nameof(RaftCore.RandomizedElectionTimeout), "_appendedBytes"];

    private static readonly ConcurrentDictionary<Type, FieldInfo[]> s_fields = [];

    private readonly List<ulong> _words = [];
    private readonly List<object> _owners = [];

    public static UInt128 Of(object value)
    {
        var fingerprint = new Fingerprint();
        fingerprint.Add(value);
        return MemoryMarshal.Read<UInt128>(SHA256.HashData(MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(fingerprint._words))));
    }

    private static FieldInfo[] FieldsOf(Type type) =>
    [
        .. type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Where(static field => !s_ignoredTypes.Any(field.FieldType.IsAssignableTo) && !s_ignoredFields.Any(field.Name.Contains)),
    ];

    private void Add(object? value)
    {
        _words.Add(value is null ? 0u : 1);
        switch (value)
        {
            case null: break;
            case ulong number: _words.Add(number); break;
            case IConvertible number: _words.Add((ulong)number.ToInt64(CultureInfo.InvariantCulture)); break;
            case LogPrefix log: _words.Add((ulong)log.Id); break;
            case ReadOnlyMemory<byte> bytes: AddBytes(bytes.Span); break;
            case ReadOnlyMemory<Entry> entries: Add(entries.ToArray()); break;
            case EntryBuffer entries: Add(entries.Span.ToArray()); break;
            case Inflights { Count: 0, Bytes: 0 }: _words.Add(0); break; // Its ring keeps what has left it.
            case IEnumerable items: AddItems(items); break;
            default: AddFields(value); break;
        }
    }

    private void AddBytes(ReadOnlySpan<byte> bytes)
    {
        _words.Add((ulong)bytes.Length);
        foreach (byte value in bytes)
            _words.Add(value);
    }

    private void AddItems(IEnumerable items)
    {
        foreach (object? item in items)
            Add(item);
        _words.Add(ulong.MaxValue);
    }

    private void AddFields(object value)
    {
        // Several objects refer to each of these.
        if (value is RaftCore or Storage or Disk)
        {
            if (_owners.Contains(value))
                return;
            _owners.Add(value);
        }
        foreach (FieldInfo field in s_fields.GetOrAdd(value.GetType(), FieldsOf))
            Add(field.GetValue(value));
    }
}
