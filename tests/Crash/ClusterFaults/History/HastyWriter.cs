using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using ClusterFaults.Hosts;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.TestKit.Histories;
using Google.Protobuf;
using Metadata = Etcd.Grpc.Metadata;

namespace ClusterFaults.History;

/// <summary>Writes a key of its own with deadlines that often pass, and repeats a write at the next member when Go's client would.</summary>
/// <remarks>That client takes "deadline exceeded" for a promise that the write did not happen, as long as its own deadline has not passed. Here
/// the client's own deadline is a little later than the one that it tells the server, so that such an answer always arrives in time.</remarks>
internal sealed class HastyWriter(TestCluster cluster, int number, string prefix, ConcurrentQueue<HastyWrite> writes)
{
    private const string ServerPrefix = "etcdserver: ";

    private static readonly TimeSpan s_ownPatience = TimeSpan.FromMilliseconds(100);
    private static readonly GrpcChannelOptions s_channelOptions = new() { ConnectTimeout = TimeSpan.FromSeconds(1) };
    private static readonly GrpcMethod<PutRequest, PutResponse> s_put = new("/etcdserverpb.KV/Put", PutResponse.Parser);
    private static readonly GrpcMethod<AuthenticateRequest, AuthenticateResponse> s_authenticate = new("/etcdserverpb.Auth/Authenticate", AuthenticateResponse.Parser);

    private readonly Random _random = new(number);
    private string? _token;

    public async Task RunAsync(CancellationToken stopping)
    {
        GrpcChannel[] channels = [.. cluster.Members.Select(member =>
            new GrpcChannel(new GrpcTarget(member.Address, member.ClientPort), s_channelOptions with { Tls = cluster.Tls }))];
        try
        {
            for (int sequence = 1; !stopping.IsCancellationRequested; sequence++)
            {
                var write = new HastyWrite($"{prefix}h{number}", sequence, Now);
                writes.Enqueue(write);
                // Now and then longer than a server lets a client wait.
                TimeSpan deadline = TimeSpan.FromMilliseconds(_random.Next(50) == 0 ? 10_000 : _random.Next(3, 400));
                await WriteAsync(channels, write, Now + deadline);
                await Task.Delay(_random.Next(30));
            }
        }
        finally
        {
            foreach (GrpcChannel channel in channels)
                channel.Dispose();
        }
    }

    private static TimeSpan Now => Stopwatch.GetElapsedTime(0);

    private async Task WriteAsync(GrpcChannel[] channels, HastyWrite write, TimeSpan deadline)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8(write.Key), Value = ByteString.CopyFromUtf8(write.Value) };
        while (deadline - Now is var left && left > TimeSpan.Zero)
        {
            using var own = new CancellationTokenSource(left + s_ownPatience);
            GrpcChannel channel = channels[_random.Next(channels.Length)];
            try
            {
                if (cluster.Authenticates)
                    _token ??= await AuthenticateAsync(channel, own.Token);
                PutResponse answer = await channel.UnaryAsync(s_put, put, Limited(deadline - Now), own.Token);
                write.Acknowledge(answer.Header.Revision, Now);
                return;
            }
            catch (OperationCanceledException)
            {
                write.GiveUp();
                return;
            }
            catch (NoConnectionException)
            {
                write.Refuse(isCertain: true, Now);
            }
            catch (RpcException refusal) when (refusal.Status.Message == EtcdError.InvalidAuthToken.Message)
            {
                write.Refuse(isCertain: true, Now);
                _token = null;
            }
            catch (RpcException refusal) when (refusal.Status.Code == StatusCode.DeadlineExceeded)
            {
                write.Refuse(isCertain: true, Now);
            }
            catch (RpcException refusal)
            {
                // Without the server's own words it is the connection that ended, and no answer.
                if (refusal.Status.Message.StartsWith(ServerPrefix, StringComparison.Ordinal))
                    write.Refuse(isCertain: false, Now);
                else
                    write.GiveUp();
                return;
            }
        }
    }

    private static async Task<string> AuthenticateAsync(GrpcChannel channel, CancellationToken cancellationToken)
    {
        var login = new AuthenticateRequest { Name = TestCluster.User.UserName, Password = TestCluster.User.Password };
        return (await channel.UnaryAsync(s_authenticate, login, CallOptions.Default, cancellationToken)).Token;
    }

    /// <summary>Tells the server a deadline that the channel does not know of.</summary>
    private CallOptions Limited(TimeSpan left)
    {
        long microseconds = Math.Max(1, (long)left.TotalMicroseconds);
        var metadata = new Metadata { { "grpc-timeout", $"{microseconds.ToString(CultureInfo.InvariantCulture)}u" } };
        if (_token is not null)
            metadata.Add("token", _token);
        return new CallOptions { Metadata = metadata };
    }
}
