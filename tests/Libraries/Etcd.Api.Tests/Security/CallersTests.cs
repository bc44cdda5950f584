using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Api.Pipeline;
using Etcd.Api.Tests.Support;
using Etcd.Grpc.Server;
using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Store.Auth;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests.Security;

/// <summary>Which of a call's credentials decides (docs/formats/peer.md#common-name-as-user, docs/formats/api.md#tokens), on connections
/// that exist only here.</summary>
public sealed class CallersTests
{
    [Fact]
    public async Task Certificate_WithoutToken_IsItsCommonName()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        Identity identity = await ResolveAsync(server, "CN=ann,O=house");
        Assert.Equal(new Identity("ann", long.MaxValue), identity); // It does not get old when roles change.
    }

    [Fact]
    public async Task Token_BesideACertificate_Wins()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        Assert.Equal("ann", (await ResolveAsync(server, "CN=root", server.Ann)).UserName);
        Assert.Equal("ann", (await ResolveAsync(server, "CN=root", ("authorization", server.Ann.Value))).UserName);
        Assert.Equal("ann", (await ResolveAsync(server, "CN=root", ("authorization", "Bearer " + server.Ann.Value))).UserName);
        Assert.Equal("ann", (await ResolveAsync(server, null, ("token", server.Ann.Value), ("authorization", server.Root.Value))).UserName);
    }

    [Theory]
    [InlineData("token", "nonsense")]
    [InlineData("token", "")]
    [InlineData("authorization", "Bearer ")]
    public async Task BadToken_BesideAGoodCertificate_IsRefused(string header, string value)
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(() => ResolveAsync(server, "CN=root", (header, value)));
        Assert.Same(EtcdError.InvalidAuthToken, refusal.Error);
    }

    [Fact]
    public async Task Gateway_ItsCertificate_NamesNobody()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        Assert.Equal(Identity.None, await ResolveAsync(server, "CN=root", ("grpcgateway-accept", "*/*")));
        Assert.Equal("ann", (await ResolveAsync(server, "CN=root", ("grpcgateway-accept", "*/*"), server.Ann)).UserName);
    }

    [Theory]
    [InlineData("O=root")]
    [InlineData("OU=root,O=house")]
    [InlineData("E=root@example.com")]
    public async Task Certificate_WithoutCommonName_NamesNobody(string subject)
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        Assert.Equal(Identity.None, await ResolveAsync(server, subject));
    }

    [Fact]
    public async Task Certificate_SeveralCommonNames_TheLastOfTheSequenceCounts()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        // The text form is the sequence backwards.
        Assert.Equal("ann", (await ResolveAsync(server, "CN=ann,CN=root")).UserName);
    }

    [Fact]
    public async Task AuthenticationOff_NobodyIsAsked()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        using X509Certificate2 certificate = CertificateFor("CN=root");
        var call = new GateCall(PutPath, MethodKind.Unary, null, ("token", "nonsense")) { Client = new ClientConnection { ClientCertificate = certificate } };
        Assert.Equal(Identity.None, await new Callers(server.Member).ResolveAsync(call));
    }

    private static async Task<Identity> ResolveAsync(SecuredServer server, string? subject, params (string Name, string Value)[] headers)
    {
        using X509Certificate2? certificate = subject is null ? null : CertificateFor(subject);
        var connection = new ClientConnection { IsSecure = true, CertificateNamesUser = true, ClientCertificate = certificate };
        var call = new GateCall(PutPath, MethodKind.Unary, null, headers) { Client = connection };
        return await new Callers(server.Server.Member).ResolveAsync(call);
    }

    private static X509Certificate2 CertificateFor(string subject)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new CertificateRequest(subject, key, HashAlgorithmName.SHA256).CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(100));
    }
}
