using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Etcd.TestKit;

/// <summary>A name server with records of a test's own, over UDP and TCP. The hosts that they name are all this machine.</summary>
/// <remarks>Answers every question for a name it does not know with "no such name".</remarks>
public sealed class DnsServer : IDisposable
{
    private const int HeaderBytes = 12, NameError = 3, HostType = 1, NameType = 12, SrvType = 33, Truncated = 0x0200, Response = 0x8180;

    private readonly Dictionary<string, (string Target, int Port)[]> _records = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, string[]> _names = [];
    private readonly bool _onlyTcp;
    private readonly Socket _udp = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
    private readonly TcpListener _tcp;

    /// <param name="address">Where to listen, at the same port for both; port 0: the kernel chooses.</param>
    /// <param name="onlyTcp">Answers over UDP say that they are cut short.</param>
    public DnsServer(IPEndPoint address, bool onlyTcp = false)
    {
        _onlyTcp = onlyTcp;
        _tcp = new TcpListener(address);
        _tcp.Start();
        EndPoint = (IPEndPoint)_tcp.LocalEndpoint;
        _udp.Bind(EndPoint);
        new Thread(ServeUdp) { IsBackground = true }.Start();
        new Thread(ServeTcp) { IsBackground = true }.Start();
    }

    public IPEndPoint EndPoint { get; }

    /// <summary>Before the first question.</summary>
    public void Add(string name, params (string Target, int Port)[] places) => _records[name] = places;

    /// <summary>The names of an address; before the first question.</summary>
    public void AddNames(IPAddress address, params string[] names) =>
        _names[string.Join('.', address.GetAddressBytes().Reverse()) + ".in-addr.arpa"] = names;

    public void Dispose()
    {
        _udp.Dispose();
        _tcp.Dispose();
    }

    private void ServeUdp()
    {
        byte[] question = new byte[512];
        while (true)
        {
            try
            {
                EndPoint caller = new IPEndPoint(IPAddress.Any, 0);
                int length = _udp.ReceiveFrom(question, ref caller);
                _udp.SendTo(Answer(question.AsSpan(0, length), _onlyTcp), caller);
            }
            catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    private void ServeTcp()
    {
        while (true)
        {
            try
            {
                using TcpClient client = _tcp.AcceptTcpClient();
                NetworkStream stream = client.GetStream();
                byte[] length = new byte[2];
                stream.ReadExactly(length);
                byte[] question = new byte[BinaryPrimitives.ReadUInt16BigEndian(length)];
                stream.ReadExactly(question);
                byte[] answer = Answer(question, isCutShort: false);
                BinaryPrimitives.WriteUInt16BigEndian(length, (ushort)answer.Length);
                stream.Write([.. length, .. answer]);
            }
            catch (Exception exception) when (exception is SocketException or IOException or ObjectDisposedException or InvalidOperationException)
            {
                if (!_tcp.Server.IsBound)
                    return;
            }
        }
    }

    private byte[] Answer(ReadOnlySpan<byte> query, bool isCutShort)
    {
        int end = HeaderBytes;
        List<string> labels = [];
        for (; query[end] != 0; end += 1 + query[end])
            labels.Add(Encoding.ASCII.GetString(query.Slice(end + 1, query[end])));
        int type = BinaryPrimitives.ReadUInt16BigEndian(query[(end + 1)..]);
        end += 5; // The name's end, type and class.
        string name = string.Join('.', labels);
        _records.TryGetValue(name, out (string Target, int Port)[]? places);
        bool isHost = _records.Values.SelectMany(static all => all).Any(place => place.Target.Equals(name, StringComparison.OrdinalIgnoreCase));
        byte[][] data = isCutShort ? [] : type switch
        {
            SrvType => [.. (places ?? []).Select(static place => (byte[])[0, 10, 0, 0, (byte)(place.Port >> 8), (byte)place.Port, .. Labels(place.Target)])],
            HostType when isHost => [[127, 0, 0, 1]],
            NameType => [.. _names.GetValueOrDefault(name, []).Select(Labels)],
            _ => [],
        };
        var answer = new MemoryStream();
        answer.Write(query[..2]);
        Write(answer, Response | (isCutShort ? Truncated : 0) | (places is not null || isHost ? 0 : NameError), 1, data.Length, 0, 0);
        answer.Write(query[HeaderBytes..end]);
        foreach (byte[] record in data)
        {
            Write(answer, 0xc000 | HeaderBytes, type, 1, 0, 60, record.Length);
            answer.Write(record);
        }
        return answer.ToArray();
    }

    private static byte[] Labels(string name) =>
        [.. name.Split('.').SelectMany(static label => (byte[])[(byte)label.Length, .. Encoding.ASCII.GetBytes(label)]), 0];

    private static void Write(MemoryStream output, params ReadOnlySpan<int> shorts)
    {
        foreach (int value in shorts)
        {
            output.WriteByte((byte)(value >> 8));
            output.WriteByte((byte)value);
        }
    }
}
