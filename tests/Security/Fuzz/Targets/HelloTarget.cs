using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using Etcd.TestKit.Fakes;
using Etcd.Tls;
using Etcd.Tls.Explaining;
using Etcd.Tls.Framework;
using Etcd.Tls.Listening;
using Etcd.Tls.OpenSsl;

namespace Fuzz.Targets;

/// <summary>What a client says first, to the OpenSSL adapter, in pieces. A session that failed stays failed, and no handle is left.</summary>
internal sealed class HelloTarget : FuzzTarget
{
    private readonly TlsRoom _room = new();

    public override IReadOnlyList<byte[]> Samples { get; } = [Hello(SslProtocols.Tls12), Hello(SslProtocols.Tls13)];

    /// <summary>Accepted: the server wants to hear more.</summary>
    public override bool Accepts(byte[] input)
    {
        long before = SslHandle.Alive;
        HandshakeStep step = Greet(input, new Random(input.Length));
        if (step == HandshakeStep.Done)
            throw new InvalidOperationException("a client that cannot know the key finished its handshake");
        return SslHandle.Alive == before ? step == HandshakeStep.NeedsInput : throw new InvalidOperationException("a handle was not freed");
    }

    public override void Dispose() => _room.Dispose();

    private HandshakeStep Greet(byte[] bytes, Random random)
    {
        using var session = new SslSession(_room.Contexts.Current);
        var answers = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        HandshakeStep step = HandshakeStep.NeedsInput;
        for (int at = 0; at < bytes.Length && step == HandshakeStep.NeedsInput;)
        {
            int count = Math.Min(bytes.Length - at, random.Next(1, 400));
            session.Feed(new ReadOnlySequence<byte>(bytes, at, count));
            at += count;
            step = session.Advance();
            session.Drain(answers.Writer);
        }
        if (step == HandshakeStep.Failed)
            CheckEnd(session, answers.Writer);
        session.Close();
        session.Drain(answers.Writer);
        answers.Writer.Complete();
        answers.Reader.Complete();
        return step;
    }

    private static void CheckEnd(SslSession session, PipeWriter answers)
    {
        bool isOver = session.Failure is null
            && HandshakeTexts.Explain(session, new FirstBytes(true, 0), new TlsSettings()).Message.Length > 0
            && session.Read(new byte[10], out _) == ReadOutcome.Failed
            && !session.Write("x"u8, answers);
        if (!isOver)
            throw new InvalidOperationException($"a failed session goes on, or a callback broke: {session.Failure}");
    }

    private static byte[] Hello(SslProtocols protocols)
    {
        var wire = new DuplexPair();
        using var client = new SslStream(new DuplexStream(wire.Client));
        using var patience = new CancellationTokenSource();
        Task greeting = client.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions { TargetHost = "etcd.example", EnabledSslProtocols = protocols, ApplicationProtocols = [SslApplicationProtocol.Http2] }, patience.Token);
        byte[] hello = wire.Server.Input.ReadAsync(CancellationToken.None).AsTask().GetAwaiter().GetResult().Buffer.ToArray();
        patience.Cancel();
        greeting.ContinueWith(static _ => { }, TaskScheduler.Default).Wait();
        return hello;
    }
}
