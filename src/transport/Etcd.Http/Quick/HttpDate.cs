using System.Text;

namespace Etcd.Http;

/// <summary>The value of the <c>Date</c> header (RFC 9110 §5.6.7), made once a second.</summary>
internal sealed class HttpDate
{
    private static volatile HttpDate s_latest = new(0);

    private readonly long _second;

    private HttpDate(long second)
    {
        _second = second;
        Text = DateTimeOffset.FromUnixTimeSeconds(second).ToString("r");
        Bytes = Encoding.ASCII.GetBytes(Text);
    }

    public static HttpDate Now
    {
        get
        {
            long second = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
            HttpDate latest = s_latest;
            return latest._second == second ? latest : s_latest = new HttpDate(second);
        }
    }

    public string Text { get; }

    public byte[] Bytes { get; }
}
