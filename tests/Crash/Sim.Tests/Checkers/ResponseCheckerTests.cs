using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Checkers;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Model;

namespace Etcd.Simulation.Tests.Checkers;

/// <summary>Entry 1 puts "old" at revision 2, and entry 2 puts "new" at revision 3.</summary>
public sealed class ResponseCheckerTests
{
    private readonly List<KeySpace> _states = [KeySpace.Empty];

    public ResponseCheckerTests()
    {
        _states.Add(new Execution(_states[^1], Put("old")).After);
        _states.Add(new Execution(_states[^1], Put("new")).After);
    }

    [Theory]
    [InlineData(1, 2, true)]
    [InlineData(2, 2, false)]
    [InlineData(1, 3, false)]
    public void ReadOfTheOldValue_IsRightOnlyInItsTime_AndWithItsRevision(int firstIndex, long revision, bool isRight)
    {
        var response = new RangeResponse { Header = new() { Revision = revision }, Kvs = { _states[1].Keys }, Count = 1 };
        var request = new RangeRequest { Key = KvCodec.Bytes("k") };
        Assert.Equal(isRight, ResponseChecker.Judge(_states, firstIndex, request, response, error: null) is null);
    }

    [Theory]
    [InlineData("new", 3, true)]
    [InlineData("other", 3, false)]
    [InlineData("new", 4, false)]
    public void AcknowledgedPut_IsRightOnlyIfAnEntryHasMadeIt(string value, long revision, bool isRight)
    {
        var response = new PutResponse { Header = new() { Revision = revision } };
        Assert.Equal(isRight, ResponseChecker.Judge(_states, 0, Put(value), response, error: null) is null);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void Error_IsRightOnlyIfAStateOfTheCallGivesIt(int firstIndex, bool isRight)
    {
        var request = new RangeRequest { Key = KvCodec.Bytes("k"), Revision = 3 };
        Assert.Equal(isRight, ResponseChecker.Judge(_states, firstIndex, request, response: null, EtcdError.FutureRevision) is null);
    }

    private static PutRequest Put(string value) => new() { Key = KvCodec.Bytes("k"), Value = KvCodec.Bytes(value) };
}
