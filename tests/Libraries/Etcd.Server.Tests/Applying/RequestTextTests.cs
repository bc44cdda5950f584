using Etcd.Protocol.Rpc;
using Etcd.Server.Applying;
using Google.Protobuf;

namespace Etcd.Server.Tests.Applying;

public sealed class RequestTextTests
{
    [Fact]
    public void Of_Put_ShowsTheKeyAndTheSizeOfTheValue() => Assert.Equal(
        "header:<ID:7 > put:<key:\"foo\" value_size:3 >",
        Of(new InternalRaftRequest { Put = new PutRequest { Key = ByteString.CopyFromUtf8("foo"), Value = ByteString.CopyFromUtf8("bar") } }));

    [Fact]
    public void Of_NewUser_HidesThePassword() =>
        Assert.Equal("header:<ID:7 > auth_user_add:<>", Of(new InternalRaftRequest { AuthUserAdd = new AuthUserAddRequest { Name = "u", Password = "secret" } }));

    [Fact]
    public void Of_NotARequest_SaysTheSize() => Assert.Equal("an entry of 1 bytes", RequestText.Of(new byte[] { 0xff }));

    private static string Of(InternalRaftRequest request)
    {
        request.Header = new RequestHeader { ID = 7 };
        return RequestText.Of(request.ToByteArray());
    }
}
