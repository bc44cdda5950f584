using Etcd.TestKit;
using Etcd.Tls.Verification;

namespace Fuzz.Targets;

/// <summary>Certificates of callers. Only those that the CA signed come in, whatever is done to their bytes.</summary>
internal sealed class CertificateTarget : FuzzTarget
{
    private readonly TlsRoom _room = new();
    private readonly byte[] _intermediate;

    public CertificateTarget()
    {
        using var foreign = new TestPki("foreign CA");
        _intermediate = foreign.Issue().Load().RawData;
        byte[] good = _room.Pki.Issue("ann", [TestPki.ClientAuth]).Load().RawData;
        Samples = [good, foreign.Issue("eve", [TestPki.ClientAuth]).Load().RawData, WithoutKey(good)];
    }

    public override IReadOnlyList<byte[]> Samples { get; }

    public override bool Accepts(byte[] input)
    {
        Verdict verdict = _room.Verifier.CheckCaller(input, [_intermediate, input]);
        if (verdict.Accepted is null == verdict.Refusal is null)
            throw new InvalidOperationException("neither accepted nor refused");
        if (verdict.Accepted is { } accepted && accepted.Certificate.Subject != "CN=ann")
            throw new InvalidOperationException($"a forged certificate passes as {accepted.Certificate.Subject}");
        return verdict.Accepted is not null;
    }

    /// <summary>Whose key is of an unknown kind: once an unforeseen exception.</summary>
    private static byte[] WithoutKey(byte[] certificate)
    {
        byte[] changed = [.. certificate];
        ReadOnlySpan<byte> ellipticCurve = [0x06, 0x07, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x02, 0x01];
        changed[changed.AsSpan().IndexOf(ellipticCurve) + 2] = 0x2b;
        return changed;
    }

    public override void Dispose() => _room.Dispose();
}
