using System.Buffers.Binary;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.Server.Loop;

/// <summary>Raft's messages and questions, as debug lines for who hunts a fault. Member loop.</summary>
/// <remarks>Heartbeats are counted, and told once in a hundred ticks: ten lines a second for each member would hide everything else.</remarks>
internal sealed class LoopTrace(Logger log)
{
    private const int TicksPerReport = 100;

    // Most of the time nobody wants the lines: then a message costs this check and nothing is formatted.
    private readonly bool _isOn = log.IsEnabled(LogLevel.Debug);
    private readonly SortedDictionary<ulong, (int Sent, int Received)> _heartbeats = [];
    private int _ticks;

    public void Tick()
    {
        if (!_isOn || ++_ticks % TicksPerReport != 0)
            return;
        foreach ((ulong member, (int sent, int received)) in _heartbeats)
            log.Debug("heartbeats and their answers", LogField.Hex("remote-member-id", member), ("sent", sent), ("received", received), ("ticks", TicksPerReport));
        _heartbeats.Clear();
    }

    public void Sent(Message message)
    {
        if (!_isOn)
            return;
        if (IsHeartbeat(message))
            _heartbeats[message.To] = _heartbeats.GetValueOrDefault(message.To) with { Sent = _heartbeats.GetValueOrDefault(message.To).Sent + 1 };
        else
            Write("sending a raft message", LogField.Hex("to", message.To), message);
    }

    public void Received(Message message)
    {
        if (!_isOn)
            return;
        if (IsHeartbeat(message))
            _heartbeats[message.From] = _heartbeats.GetValueOrDefault(message.From) with { Received = _heartbeats.GetValueOrDefault(message.From).Received + 1 };
        else
            Write("received a raft message", LogField.Hex("from", message.From), message);
    }

    /// <param name="question">Names the batch of readers that waits for the answer.</param>
    public void ReadIndexAsked(byte[] question)
    {
        if (_isOn)
            log.Debug("readers wait for a read index", ("request-id", BinaryPrimitives.ReadUInt64BigEndian(question)));
    }

    /// <summary>In Go's words.</summary>
    public void ReadIndexAskedAgain(byte[] question)
    {
        if (_isOn)
            log.Debug("waiting for ReadIndex response took too long, retrying", ("sent-request-id", BinaryPrimitives.ReadUInt64BigEndian(question)));
    }

    public void ReadIndexKnown(in ReadState state, ulong appliedIndex)
    {
        if (_isOn && state.Context.Length == sizeof(ulong))
            log.Debug("got a read index; readers wait until it is applied", ("request-id", BinaryPrimitives.ReadUInt64BigEndian(state.Context.Span)), ("read-index", state.Index), ("applied-index", appliedIndex));
    }

    private static bool IsHeartbeat(Message message) => message.Type is MessageType.Heartbeat or MessageType.HeartbeatResp && message.Context.IsEmpty;

    private void Write(string what, LogField member, Message message) => log.Debug(
        what,
        ("type", $"Msg{message.Type}"), member, ("term", message.Term), ("log-term", message.LogTerm), ("index", message.Index), ("commit", message.Commit), ("entries", message.Entries.Count), ("reject", message.Reject));
}
