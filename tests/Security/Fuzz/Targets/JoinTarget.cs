using System.Buffers.Binary;
using System.Buffers.Text;
using System.Net;
using System.Reflection;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Pki.Managed;
using Etcd.Protocol.Joining;
using Etcd.Server;
using Etcd.TestKit;
using Google.Protobuf;

namespace Fuzz.Targets;

/// <summary>What a caller without a certificate sends on a join connection. Only the signed token gets as far as the member, which has
/// no quorum.</summary>
/// <remarks>Each input is tried as a frame, and as the content of a token with a correct checksum.</remarks>
internal sealed class JoinTarget : FuzzTarget
{
    private const ulong ClusterId = 0xc1;

    private static readonly IPEndPoint s_caller = new(IPAddress.Loopback, 1);

    private readonly TempDirectory _folder = new();
    private readonly Admission _admission;
    private readonly byte[] _content;

    public JoinTarget()
    {
        var authority = ClusterAuthority.Create(TimeProvider.System);
        AuthorityFolder.Write(_folder.Combine("ca"), authority, ManagedFiles.Real);
        var options = new AdmissionOptions(_folder.Combine("ca"), TimeSpan.FromDays(1), 1);
        _admission = new Admission(DispatchProxy.Create<IMember, LeaderlessMember>(), options, TimeProvider.System, Logger.None);
        var invitation = new Invitation("b", DateTimeOffset.UnixEpoch, ClusterId, new byte[Invitation.SecretBytes], new byte[32], ["a:1"]);
        byte[] key = authority.Current.Peer.DeriveKey(Invitation.KeyPurpose);
        string token = invitation.ToToken(key);
        _content = ContentOf(token);
        Samples = [Frame(token), Frame(""), Frame((invitation with { IsRejoin = true, ReplacedId = 2 }).ToToken(key)), _content];
    }

    public override IReadOnlyList<byte[]> Samples { get; }

    public override bool Accepts(byte[] input)
    {
        byte[] signed = [.. input, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32LittleEndian(signed.AsSpan(input.Length), Crc32C.Compute(input));
        bool isToken = ReachesTheMember(RequestWith(Invitation.Prefix + Base64Url.EncodeToString(signed)));
        JoinRequest request;
        try
        {
            using var stream = new MemoryStream(input);
            request = JoinChannel.ReceiveAsync(stream, JoinRequest.Parser, CancellationToken.None).GetAwaiter().GetResult();
        }
        catch (IOException)
        {
            return isToken;
        }
        return ReachesTheMember(request);
    }

    public override void Dispose() => _folder.Dispose();

    private static byte[] ContentOf(string token) => Base64Url.DecodeFromChars(token.AsSpan(Invitation.Prefix.Length))[..^sizeof(uint)];

    private static JoinRequest RequestWith(string token) =>
        new() { Token = token, Name = "b", PeerUrls = { "https://b:2380" }, Attempt = ByteString.CopyFromUtf8("attempt"), Time = 1 };

    private static byte[] Frame(string token)
    {
        using var stream = new MemoryStream();
        JoinChannel.SendAsync(stream, RequestWith(token), CancellationToken.None).GetAwaiter().GetResult();
        return stream.ToArray();
    }

    private bool ReachesTheMember(JoinRequest request)
    {
        JoinResponse response = _admission.DecideAsync(request, shown: null, s_caller).GetAwaiter().GetResult();
        bool hasReached = response.Error == Vacancy.NoQuorum().Message;
        if (response.Error.Length == 0 || (hasReached && (request.Name != "b" || !ContentOf(request.Token).SequenceEqual(_content))))
            throw new InvalidOperationException("a request without the signed token was admitted");
        return hasReached;
    }

#pragma warning disable CA1852 // DispatchProxy derives from it.
    internal class LeaderlessMember : DispatchProxy
#pragma warning restore CA1852
    {
        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Name switch
        {
            "get_ClusterId" => ClusterId,
            "get_HasLeader" => false,
            "get_Audit" => null,
            var other => throw new InvalidOperationException($"a request got as far as {other}"),
        };
    }
}
