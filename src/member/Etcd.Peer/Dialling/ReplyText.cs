using System.Text;

namespace Etcd.Peer.Dialling;

/// <summary>Reads the bodies of answers, which may come from any kind of server.</summary>
internal static class ReplyText
{
    /// <summary>A refusal is one line.</summary>
    private const int MaxRefusalBytes = 4096;

    /// <summary>The text of a refusal, without its line end.</summary>
    public static async Task<string> RefusalAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        byte[] body = await ReadAsync(response, MaxRefusalBytes, cancellationToken);
        return Encoding.UTF8.GetString(body).TrimEnd('\n');
    }

    /// <exception cref="IOException">The body is longer than <paramref name="maxBytes"/>, or broke off.</exception>
    public static async Task<byte[]> ReadAsync(HttpResponseMessage response, int maxBytes, CancellationToken cancellationToken)
    {
        await using Stream body = await response.Content.ReadAsStreamAsync(cancellationToken);
        using var bytes = new MemoryStream();
        byte[] block = new byte[4096];
        while (true)
        {
            int read = await body.ReadAsync(block, cancellationToken);
            if (read == 0)
                return bytes.ToArray();
            if (bytes.Length + read > maxBytes)
                throw new IOException($"the answer is longer than {maxBytes} bytes");
            bytes.Write(block, 0, read);
        }
    }
}
