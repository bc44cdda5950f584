using System.Buffers.Binary;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Etcd.Foundation;

namespace Etcd.Enrollment.Joining;

/// <summary>What a token says (docs/formats/joining.md#tokens). No member stores it.</summary>
/// <remarks><code>
/// "etcd1-" base64url( kind 1 │ expiry 8 │ cluster 8 │ replaced 8 │ secret 16 │ pin 32 │ name │ count 1 │ addresses
///                     │ flags 0 or 1 │ MAC 16 │ CRC 4 )
/// </code></remarks>
/// <param name="Pin">SHA-256 of the peer CA's public key.</param>
/// <param name="Addresses"><c>host:port</c> of members' peer listeners.</param>
internal sealed record Invitation(
    string Name, DateTimeOffset Expires, ulong ClusterId, byte[] Secret, byte[] Pin, IReadOnlyList<string> Addresses)
{
    public const string KeyPurpose = "etcd join token 1", Prefix = "etcd1-";
    public const int SecretBytes = 16;

    private const string Family = "etcd";
    private const int MacBytes = 16, ChecksumBytes = 4, MaxFollowUps = 1000;
    private const byte JoinKind = 1, RejoinKind = 2, MlDsaFlag = 1;

    /// <summary>The member whose place the new one takes; 0 for none.</summary>
    public ulong ReplacedId { get; init; }

    /// <summary>A member has asked for it to replace itself. It works only with that member's certificate.</summary>
    public bool IsRejoin { get; init; }

    /// <summary>The cluster has CAs of ML-DSA. A machine without it could not even finish the handshake in which a member would say so.
    /// </summary>
    public bool NeedsMlDsa { get; init; }

    /// <summary>Raft accepts an id once, so a token can be used once.</summary>
    /// <remarks>A member has no name in the cluster until it starts, so its id shows whose it is:
    /// <code>hash of the name 24 bits │ hash of the secret 32 bits │ kind 8 bits</code></remarks>
    public ulong MemberId => NameBits(Name) | ((ulong)BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(Secret)) << 8) | Kind;

    private byte Kind => IsRejoin ? RejoinKind : JoinKind;

    /// <summary>The same invitation with another member id. A join that has failed is repeated under it, because a removed id never
    /// returns.</summary>
    public Invitation FollowUp() => this with { Secret = SHA256.HashData(Secret)[^SecretBytes..] };

    /// <summary>This invitation, its follow-up, the follow-up of that, and so on.</summary>
    public IEnumerable<Invitation> WithFollowUps()
    {
        Invitation next = this;
        for (int i = 0; i <= MaxFollowUps; i++, next = next.FollowUp())
            yield return next;
    }

    /// <summary>Whether a join with this token can have added that member.</summary>
    public bool CanAdd(ulong memberId) => WithFollowUps().Any(one => one.MemberId == memberId);

    public static bool IsIdOf(string name, ulong memberId) => memberId >> 40 << 40 == NameBits(name);

    /// <summary>One in 256 of the other ids looks the same.</summary>
    public static bool IsIdOfJoin(ulong memberId) => (byte)memberId == JoinKind;

    /// <param name="name">Null for a member that has not started.</param>
    public static bool IsIdOfRejoin(string? name, ulong memberId) =>
        (byte)memberId == RejoinKind && (name is null || IsIdOf(name, memberId));

    /// <summary>Checks the form only; <see cref="IsSigned"/> tells whether a member has made it.</summary>
    /// <exception cref="JoinException">It is not a whole token.</exception>
    public static Invitation Parse(string token)
    {
        try
        {
            using var reader = new BinaryReader(new MemoryStream(Decode(token)[..^MacBytes]));
            (byte kind, long expiry) = (reader.ReadByte(), reader.ReadInt64());
            (ulong cluster, ulong replaced) = (reader.ReadUInt64(), reader.ReadUInt64());
            (byte[] secret, byte[] pin) = (reader.ReadBytes(SecretBytes), reader.ReadBytes(SHA256.HashSizeInBytes));
            string name = reader.ReadString();
            string[] addresses = [.. Enumerable.Range(0, reader.ReadByte()).Select(_ => reader.ReadString())];
            if (kind is not (JoinKind or RejoinKind) || addresses.Length == 0)
                throw Damaged();
            return new Invitation(name, DateTimeOffset.FromUnixTimeMilliseconds(expiry), cluster, secret, pin, addresses)
            {
                ReplacedId = replaced,
                IsRejoin = kind == RejoinKind,
                NeedsMlDsa = reader.BaseStream.ReadByte() is > 0 and var flags && (flags & MlDsaFlag) != 0,
            };
        }
        catch (Exception malformed) when (malformed is IOException or FormatException or ArgumentOutOfRangeException)
        {
            throw Damaged();
        }
    }

    /// <exception cref="JoinException">It is not a whole token.</exception>
    public static bool IsSigned(string token, byte[] key)
    {
        ReadOnlySpan<byte> signed = Decode(token);
        return CryptographicOperations.FixedTimeEquals(signed[^MacBytes..], Mac(key, signed[..^MacBytes]));
    }

    public string ToToken(byte[] key)
    {
        var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Kind);
        writer.Write(Expires.ToUnixTimeMilliseconds());
        writer.Write(ClusterId);
        writer.Write(ReplacedId);
        writer.Write([.. Secret, .. Pin]);
        writer.Write(Name);
        writer.Write(checked((byte)Addresses.Count));
        foreach (string address in Addresses)
            writer.Write(address);
        if (NeedsMlDsa)
            writer.Write(MlDsaFlag);
        writer.Write(Mac(key, bytes.ToArray()));
        writer.Write(Crc32C.Compute(bytes.ToArray()));
        return Prefix + Base64Url.EncodeToString(bytes.ToArray());
    }

    /// <summary>Leaves the secret out.</summary>
    public override string ToString() => $"the invitation of {Name}";

    private static ulong NameBits(string name) =>
        BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name))) >> 40 << 40;

    private static byte[] Mac(byte[] key, ReadOnlySpan<byte> content) => HMACSHA256.HashData(key, content)[..MacBytes];

    /// <returns>All but the checksum.</returns>
    private static byte[] Decode(string token)
    {
        if (!token.StartsWith(Prefix, StringComparison.Ordinal))
        {
            throw token.StartsWith(Family, StringComparison.Ordinal) && token.AsSpan(Family.Length) is [> '1' and <= '9', '-', ..]
                ? new JoinException("the token has a newer format than this release reads", "install the release that the members run")
                : new JoinException(
                    $"that is not a token: a token begins with {Prefix}", "copy the last word that `etcdctl member invite NAME` prints");
        }
        ReadOnlySpan<char> text = token.AsSpan(Prefix.Length);
        byte[] bytes = Base64Url.IsValid(text) ? Base64Url.DecodeFromChars(text) : [];
        return bytes.Length > MacBytes + ChecksumBytes
            && BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(^ChecksumBytes)) == Crc32C.Compute(bytes.AsSpan(..^ChecksumBytes))
            ? bytes[..^ChecksumBytes]
            : throw Damaged();
    }

    private static JoinException Damaged() =>
        new("the token is cut off or damaged", "copy it again: it is one word, the last that `etcdctl member invite NAME` prints");
}
