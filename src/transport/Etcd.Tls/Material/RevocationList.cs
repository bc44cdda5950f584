using System.Formats.Asn1;
using System.Numerics;
using Etcd.Cryptography;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;

namespace Etcd.Tls.Material;

/// <summary>The serial numbers of a certificate revocation list (RFC 5280 §5).</summary>
/// <remarks>Compat: as in etcd, a serial number counts for every issuer, and the list's signature is not checked: the file is as
/// trusted as the CA file beside it.</remarks>
internal sealed class RevocationList
{
    private static readonly Asn1Tag s_utcTime = new(UniversalTagNumber.UtcTime), s_generalizedTime = new(UniversalTagNumber.GeneralizedTime);

    private readonly HashSet<BigInteger> _serials = [];

    private RevocationList()
    {
    }

    public int Count => _serials.Count;

    /// <summary>Why the file could not be read; null if it could. Any caller's certificate may be on such a list.</summary>
    public TlsConfigException? Failure { get; private init; }

    /// <summary>Like Go, a member starts with an unreadable list and rejects callers with certificates until it can be read.</summary>
    public static RevocationList StandIn(TlsConfigException problem, Logger log)
    {
        log.Warn(
            "callers with certificates are rejected until the revocation list can be read",
            LogField.Error(problem), ("cure", problem.Fix));
        return new RevocationList { Failure = problem };
    }

    /// <exception cref="TlsConfigException">Not a revocation list.</exception>
    public static RevocationList Read(NamedFile file)
    {
        byte[] bytes = file.ReadBytes();
        try
        {
            return Parse(bytes);
        }
        catch (AsnContentException)
        {
            throw file.Refuse("x509: malformed crl", "must be a certificate revocation list in DER or PEM form: openssl ca -gencrl, or cfssl gencrl");
        }
    }

    /// <summary>The text for the first serial number that is on the list; null if none is.</summary>
    public string? Problem(params ReadOnlySpan<BigInteger> serials)
    {
        foreach (BigInteger serial in serials)
        {
            if (_serials.Contains(serial))
                return $"transport: certificate serial {Convert.ToHexStringLower(serial.ToByteArray(isUnsigned: true, isBigEndian: true))} revoked";
        }
        return null;
    }

    /// <param name="bytes">Any number of lists in DER or PEM, as for several CAs.</param>
    /// <exception cref="AsnContentException">Not a revocation list.</exception>
    internal static RevocationList Parse(byte[] bytes)
    {
        var list = new RevocationList();
        string text = TextFile.DecodePem(bytes);
        // A list that is skipped would admit those whom it names, so joined lists are parted, and a broken one is an error.
        text = PemItem.DescribeJoined(text) is null ? text : PemItem.Tidy(text);
        byte[][] blocks = [.. PemItem.ReadAll(text).Where(static block => block.Label == "X509 CRL").Select(static block => block.Bytes)];
        if (blocks.Length > 0 && PemItem.DescribeBroken(text) is not null)
            throw new AsnContentException();
        foreach (byte[] der in blocks.DefaultIfEmpty(bytes))
        {
            var lists = new AsnReader(der, AsnEncodingRules.DER);
            do
                list.Add(lists.ReadSequence().ReadSequence());
            while (lists.HasData);
        }
        return list;
    }

    private void Add(AsnReader contents)
    {
        if (contents.PeekTag().HasSameClassAndValue(Asn1Tag.Integer))
            contents.ReadInteger(); // The version; absent in version 1.
        contents.ReadSequence(); // Signature algorithm.
        contents.ReadSequence(); // Issuer.
        contents.ReadEncodedValue(); // This update.
        if (contents.HasData && IsTime(contents.PeekTag()))
            contents.ReadEncodedValue(); // Next update.
        if (!contents.HasData || !contents.PeekTag().HasSameClassAndValue(Asn1Tag.Sequence))
            return;
        AsnReader revoked = contents.ReadSequence();
        while (revoked.HasData)
            _serials.Add(new BigInteger(revoked.ReadSequence().ReadIntegerBytes().Span, isUnsigned: true, isBigEndian: true));
    }

    private static bool IsTime(Asn1Tag tag) => tag.HasSameClassAndValue(s_utcTime) || tag.HasSameClassAndValue(s_generalizedTime);
}
