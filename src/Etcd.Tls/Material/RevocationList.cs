using System.Formats.Asn1;
using System.Numerics;
using System.Security.Cryptography.X509Certificates;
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

    public static BigInteger SerialOf(X509Certificate2 certificate) =>
        new(certificate.SerialNumberBytes.Span, isUnsigned: true, isBigEndian: true);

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

    /// <param name="bytes">One list in DER, or any number of them in PEM, as for several CAs.</param>
    /// <exception cref="AsnContentException">Not a revocation list.</exception>
    internal static RevocationList Parse(byte[] bytes)
    {
        var list = new RevocationList();
        string text = TextFile.DecodePem(bytes);
        // Joined lists are parted, because a list that is skipped would admit those whom it names.
        IEnumerable<PemItem> blocks = PemItem.ReadAll(PemItem.DescribeJoined(text) is null ? text : PemItem.Tidy(text))
            .Where(static block => block.Label == "X509 CRL");
        foreach (byte[] der in blocks.Select(static block => block.Bytes).DefaultIfEmpty(bytes))
            list.Add(der);
        return list;
    }

    private void Add(byte[] der)
    {
        AsnReader contents = new AsnReader(der, AsnEncodingRules.DER).ReadSequence().ReadSequence();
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
