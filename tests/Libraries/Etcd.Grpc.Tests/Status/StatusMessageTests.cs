using Etcd.Protocol.Errors;

namespace Etcd.Grpc.Tests.Status;

public sealed class StatusMessageTests
{
    [Theory]
    [InlineData("etcdserver: key is not provided", "etcdserver: key is not provided")]
    [InlineData("100% sure", "100%25 sure")]
    [InlineData("two\nlines", "two%0Alines")]
    [InlineData("héllo", "h%C3%A9llo")]
    [InlineData("", "")]
    public void Encode_Message_LeavesPrintableAsciiAlone(string message, string encoded) =>
        Assert.Equal(encoded, StatusMessage.Encode(message));

    [Fact]
    public void Encode_NothingToEncode_ReturnsSameString()
    {
        string message = EtcdError.NoLeader.Message;
        Assert.Same(message, StatusMessage.Encode(message));
    }

    [Fact]
    public void ToString_Status_ReadsAsInGo() =>
        Assert.Equal("rpc error: code = PermissionDenied desc = etcdserver: permission denied", new GrpcStatus(StatusCode.PermissionDenied, EtcdError.PermissionDenied.Message).ToString());
}
