using System.Text;
using Etcd.Cryptography;
using Etcd.Server;

namespace Etcd.Api.Pipeline;

/// <summary>Checks passwords, which HTTP clients send with every request, and remembers the last right ones: bcrypt takes 50 ms.</summary>
/// <remarks>Keeps no password: a digest of it and of the stored hash, under a key that is random per process and never leaves it. A changed
/// password has another stored hash, so its old entry is never asked for again. Thread-safe.</remarks>
internal sealed class VerifiedPasswords(IMember member)
{
    private const int Remembered = 256;

    private static readonly byte[] s_key = SecureRandom.GetBytes(32);

    private readonly Lock _lock = new();
    private readonly HashSet<string> _digests = new(StringComparer.Ordinal);
    private readonly Queue<string> _order = new();

    /// <param name="hash">In bcrypt's text form.</param>
    public async ValueTask<bool> IsRightAsync(string hash, string password, CancellationToken cancellationToken)
    {
        string digest = Convert.ToBase64String(Digest.HmacSha256(s_key, Encoding.UTF8.GetBytes(hash + "\n" + password)));
        lock (_lock)
        {
            if (_digests.Contains(digest))
                return true;
        }
        if (!await member.VerifyPasswordAsync(hash, password, cancellationToken))
            return false;
        lock (_lock)
            Remember(digest);
        return true;
    }

    private void Remember(string digest)
    {
        if (!_digests.Add(digest))
            return;
        _order.Enqueue(digest);
        if (_order.Count > Remembered)
            _digests.Remove(_order.Dequeue());
    }
}
