using Etcd.Foundation.Platform;

namespace Etcd.Cryptography;

/// <summary>Random bytes that nobody can guess. Thread-safe.</summary>
public static class SecureRandom
{
    public static byte[] GetBytes(int count)
    {
        byte[] bytes = new byte[count];
        SystemRandom.Fill(bytes);
        return bytes;
    }

    /// <param name="letters">At most 256; each is as likely as any other.</param>
    public static string GetText(ReadOnlySpan<char> letters, int length)
    {
        Span<char> text = stackalloc char[length];
        int limit = 256 / letters.Length * letters.Length; // Higher values would favour the first letters.
        for (int filled = 0; filled < length;)
        {
            foreach (byte value in GetBytes(length - filled))
            {
                if (value < limit)
                    text[filled++] = letters[value % letters.Length];
            }
        }
        return text.ToString();
    }
}
