using Etcd.Protocol.Rpc;

namespace Etcd.Store.Alarms;

/// <summary>What any thread may read of an <see cref="AlarmStore"/>. Its members are documented there.</summary>
public sealed class ReadOnlyAlarms(AlarmStore store)
{
    public bool HasNoSpace => store.HasNoSpace;

    public bool HasCorrupt => store.HasCorrupt;

    public IReadOnlyList<AlarmMember> Get(AlarmType type) => store.Get(type);
}
