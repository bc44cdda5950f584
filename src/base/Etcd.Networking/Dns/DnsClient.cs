using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Etcd.Foundation.Platform;

namespace Etcd.Networking.Dns;

/// <summary>Asks the name servers of the machine for what the system's resolver does not tell: SRV records, and all names of an address.</summary>
/// <remarks>Blocks: for a start, a command or a thread that may wait, not for a request.</remarks>
public sealed class DnsClient(ResolverSettings settings)
{
    private const int LargestDatagram = 4096;

    /// <summary>The resolver of this machine.</summary>
    /// <param name="configuration">In the form of resolv.conf(5). Windows has the settings with its network cards.</param>
    public static DnsClient FromFile(string configuration = "/etc/resolv.conf") =>
        new(ResolverSettings.Read(File.Exists(configuration) ? File.ReadLines(configuration) : WindowsDns.AsResolvConf()));

    /// <summary>The SRV records of a name, lowest priority number first. A short name is completed from the search list.</summary>
    /// <exception cref="DnsLookupException">There are none, or no server answered; the text is Go's.</exception>
    public IReadOnlyList<SrvTarget> LookupSrv(string name)
    {
        string problem = "";
        foreach (string fullName in settings.FullNames(name))
        {
            List<SrvTarget> records = Ask(name, fullName, DnsType.Srv, DnsMessage.ReadSrvAnswers, out IPEndPoint server);
            if (records.Count > 0)
                return [.. records.OrderBy(static record => record.Priority)];
            problem = $"lookup {name} on {server}: no such host";
        }
        throw new DnsLookupException(problem);
    }

    /// <summary>All names that DNS has for an address; empty if it has none.</summary>
    /// <exception cref="DnsLookupException">No server answered.</exception>
    public IReadOnlyList<string> LookupNames(IPAddress address) =>
        Ask(address.ToString(), DnsMessage.ReverseName(address), DnsType.Ptr, DnsMessage.ReadNameAnswers, out _);

    /// <param name="asked">For messages.</param>
    private List<T> Ask<T>(string asked, string fullName, DnsType type, AnswerReader<T> read, out IPEndPoint answering)
    {
        string problem = $"lookup {asked}: no name server";
        for (int attempt = 0; attempt < settings.Attempts; attempt++)
        {
            foreach (IPEndPoint server in settings.Servers)
            {
                try
                {
                    answering = server;
                    return Ask(server, fullName, type, read);
                }
                catch (Exception failure) when (failure is SocketException or IOException or InvalidDataException)
                {
                    problem = $"lookup {asked} on {server}: {(failure is SocketException { SocketErrorCode: SocketError.TimedOut } ? "i/o timeout" : failure.Message)}";
                }
            }
        }
        throw new DnsLookupException(problem);
    }

    private List<T> Ask<T>(IPEndPoint server, string name, DnsType type, AnswerReader<T> read)
    {
        ushort id = (ushort)Random.Shared.Next(ushort.MaxValue);
        byte[] query = DnsMessage.Query(id, name, type);
        // Connected, so that a machine on which no server listens refuses at once.
        using var socket = new Socket(server.AddressFamily, SocketType.Dgram, ProtocolType.Udp) { ReceiveTimeout = (int)settings.Timeout.TotalMilliseconds };
        socket.Connect(server);
        socket.Send(query);
        byte[] answer = new byte[LargestDatagram];
        int length = socket.Receive(answer);
        return read(DnsMessage.IsTruncated(answer.AsSpan(0, length)) ? AskForAll(server, query) : answer.AsSpan(0, length), id);
    }

    /// <summary>Over TCP, where a length of two bytes goes before each message.</summary>
    private byte[] AskForAll(IPEndPoint server, byte[] query)
    {
        using var client = new TcpClient(server.AddressFamily);
        client.SendTimeout = client.ReceiveTimeout = (int)settings.Timeout.TotalMilliseconds;
        client.Connect(server);
        using NetworkStream stream = client.GetStream();
        byte[] length = new byte[sizeof(ushort)];
        BinaryPrimitives.WriteUInt16BigEndian(length, (ushort)query.Length);
        stream.Write([.. length, .. query]);
        stream.ReadExactly(length);
        byte[] answer = new byte[BinaryPrimitives.ReadUInt16BigEndian(length)];
        stream.ReadExactly(answer);
        return answer;
    }

    private delegate List<T> AnswerReader<T>(ReadOnlySpan<byte> message, ushort id);
}
