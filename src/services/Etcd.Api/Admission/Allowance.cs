using System.Globalization;

namespace Etcd.Api.Admission;

/// <summary>What is left of the rates of one limit: three token buckets that hold one second each. Not thread-safe.</summary>
/// <remarks>The size of an answer is known only afterwards, and a request may be larger than a second's worth. So a bucket may go into debt,
/// which those of System.Threading.RateLimiting cannot.</remarks>
internal sealed class Allowance(RateLimit limit)
{
    private Bucket _requests = new(limit.RequestsPerSecond, "requests");
    private Bucket _bytes = new(limit.BytesPerSecond, "bytes");
    private Bucket _keys = new(limit.KeysPerSecond, "keys");

    /// <param name="now">Seconds on a clock that starts at 0.</param>
    /// <returns>The rate that is used up for the longest time, and that time; null if a request may run.</returns>
    public (string Rate, double Seconds)? FindShortage(double now)
    {
        Bucket worst = _bytes.FullAt > _requests.FullAt ? _bytes : _requests;
        worst = _keys.FullAt > worst.FullAt ? _keys : worst;
        double seconds = worst.FullAt - 1 - now;
        return seconds < 0 ? null : (string.Create(CultureInfo.InvariantCulture, $"{worst.Rate} {worst.Unit} per second"), seconds);
    }

    /// <summary>Takes from the buckets; negative amounts give back.</summary>
    public void Charge(double now, int requests, long bytes, long keys)
    {
        _requests.Charge(now, requests);
        _bytes.Charge(now, bytes);
        _keys.Charge(now, keys);
    }

    private record struct Bucket(double? Rate, string Unit)
    {
        /// <summary>When everything that was taken will have come back.</summary>
        public double FullAt { get; private set; }

        public void Charge(double now, long amount)
        {
            if (Rate is { } rate)
                FullAt = Math.Max(FullAt, now) + (amount / rate);
        }
    }
}
