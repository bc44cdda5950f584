using System.Buffers;
using Etcd.Foundation.GoText;

namespace Etcd.Api.V2;

/// <summary>Pieces of the v2 API's JSON documents.</summary>
internal static class JsonText
{
    /// <summary>A list of texts; null as <c>null</c>.</summary>
    public static void WriteList(IBufferWriter<byte> output, IReadOnlyList<string>? texts)
    {
        if (texts is null)
        {
            output.Write("null"u8);
            return;
        }
        output.Write("["u8);
        for (int i = 0; i < texts.Count; i++)
        {
            if (i > 0)
                output.Write(","u8);
            GoJson.WriteString(output, texts[i]);
        }
        output.Write("]"u8);
    }
}
