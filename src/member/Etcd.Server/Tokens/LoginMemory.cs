using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Etcd.Cryptography;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Server.Tokens;

/// <summary>Which passwords were found right on one client connection, so that the same client need not wait for bcrypt again.</summary>
/// <remarks>Keeps no password: a hash under a key that is random per process and never leaves it. An entry is good for the
/// auth revision it was made at, so every change of users, roles or passwords ends it; it dies with the connection. Thread-safe.</remarks>
public sealed class LoginMemory
{
    /// <summary>A connection rarely speaks for more users than one.</summary>
    private const int MaxUsers = 4;

    private static readonly byte[] s_key = SecureRandom.GetBytes(32);

    private readonly Lock _lock = new();
    private readonly List<Entry> _entries = [];

    internal bool Knows(AuthView view, string userName, string password)
    {
        Entry? found;
        lock (_lock)
            found = _entries.Find(entry => entry.UserName == userName);
        return found is not null
            && found.AuthRevision == view.Revision
            && view.PasswordHashOf(userName) == found.StoredHash
            && CryptographicOperations.FixedTimeEquals(found.Digest, DigestOf(userName, password));
    }

    internal void Remember(AuthView view, string userName, string password)
    {
        if (view.PasswordHashOf(userName) is not { } stored)
            return;
        var entry = new Entry(userName, view.Revision, stored, DigestOf(userName, password));
        lock (_lock)
        {
            _entries.RemoveAll(other => other.UserName == userName);
            if (_entries.Count == MaxUsers)
                _entries.RemoveAt(0);
            _entries.Add(entry);
        }
    }

    private static byte[] DigestOf(string userName, string password)
    {
        // UTF-8 would lose the escaped bytes of a PasswordText.
        byte[] text = MemoryMarshal.AsBytes($"{userName.Length}:{userName}{password}".AsSpan()).ToArray();
        byte[] digest = Digest.HmacSha256(s_key, text);
        CryptographicOperations.ZeroMemory(text);
        return digest;
    }

    private sealed record Entry(string UserName, ulong AuthRevision, ByteString StoredHash, byte[] Digest);
}
