namespace Etcd.Doctor.Facts;

/// <summary>Reads the versions that members report, such as <c>3.5</c>, <c>3.6.0-rc.1</c> and <c>go1.24.4 X:boringcrypto</c>.</summary>
internal static class ReportedVersion
{
    /// <returns>Null if the text has no version.</returns>
    public static Version? Parse(string text) =>
        Version.TryParse(text.TrimStart('g', 'o').Split('-', '+', ' ')[0], out Version? version) ? version : null;
}
