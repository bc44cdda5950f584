using System.Text;

namespace Etcd.Api.Pipeline;

/// <summary>User name and password of an <c>Authorization: Basic</c> header.</summary>
internal readonly record struct BasicCredentials(string Name, string Password)
{
    private const string Basic = "Basic ";

    /// <returns>Null for another or a malformed header.</returns>
    public static BasicCredentials? Of(string? header)
    {
        if (header is null || !header.StartsWith(Basic, StringComparison.OrdinalIgnoreCase))
            return null;
        byte[] decoded = new byte[header.Length];
        if (!Convert.TryFromBase64String(header[Basic.Length..], decoded, out int length))
            return null;
        string credentials = Encoding.UTF8.GetString(decoded, 0, length);
        int colon = credentials.IndexOf(':', StringComparison.Ordinal);
        return colon < 0 ? null : new BasicCredentials(credentials[..colon], credentials[(colon + 1)..]);
    }
}
