using Etcd.Certificates.Errors;
using Etcd.Foundation;

namespace Etcd.Pki.Text;

/// <summary>Reads the durations of requests and profiles.</summary>
public static class DurationText
{
    /// <exception cref="PkiException">With the text that Go has for the same mistake.</exception>
    public static GoDuration Parse(string text) => GoDuration.TryParse(text, out GoDuration duration, out string? problem)
        ? duration
        : throw new PkiException(problem, "write a duration like 43800h or 1h30m; the units are ns, us, ms, s, m and h, so five years are 43800h");
}
