using System.Text;

namespace Etcd.Http;

/// <summary>The content type of HTML forms, which the v2 API takes its parameters in.</summary>
public static class FormType
{
    /// <param name="contentType">Value of the header, with or without parameters after a semicolon.</param>
    public static bool Matches(ReadOnlySpan<byte> contentType)
    {
        int end = contentType.IndexOf((byte)';');
        return Ascii.EqualsIgnoreCase((end < 0 ? contentType : contentType[..end]).Trim(" \t"u8), "application/x-www-form-urlencoded"u8);
    }
}
