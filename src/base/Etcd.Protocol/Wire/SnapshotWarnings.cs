using System.Text;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Protocol.Wire;

/// <summary>What a member tells the operator about a snapshot: texts in a field of the last response that other clients skip.</summary>
public static class SnapshotWarnings
{
    /// <summary>Far from the numbers that etcd's contract may take.</summary>
    private const int Field = 10_001;

    public static void Add(SnapshotResponse response, string warning)
    {
        byte[] text = Encoding.UTF8.GetBytes(warning), field = new byte[WireWriter.BytesFieldSize(Field, text.Length)];
        var writer = new WireWriter(field);
        writer.WriteField(Field, text);
        response.MergeFrom(field);
    }

    public static List<string> Of(SnapshotResponse response)
    {
        List<string> warnings = [];
        var reader = new WireReader(response.ToByteArray());
        while (reader.TryReadTag(out int field, out WireType type))
        {
            if (field == Field)
                warnings.Add(Encoding.UTF8.GetString(reader.ReadBytes(type)));
            else
                reader.Skip(type);
        }
        return warnings;
    }
}
