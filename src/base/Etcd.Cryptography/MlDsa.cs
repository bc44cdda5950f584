namespace Etcd.Cryptography;

/// <summary>Whether this machine can use the post-quantum signatures of FIPS 204.</summary>
public static class MlDsa
{
    private static readonly Version s_firstOpenSsl = new(3, 5);

    public static bool IsSupported => OpenSslLibrary.Version >= s_firstOpenSsl && OpenSslAlgorithm.MlDsaSizes[0].IsSupported;

    /// <summary>Why <see cref="IsSupported"/> is false, and what to do.</summary>
    public static string Problem =>
        !SystemCryptography.Current.UsesOpenSsl
            ? $"ML-DSA is not available on {SystemCryptography.Current.Name}; use an ECDSA or RSA key, or run this on Linux"
        : OpenSslLibrary.Version >= s_firstOpenSsl
            ? "the configuration of this machine's OpenSSL forbids ML-DSA; allow it, or use an ECDSA or RSA key"
        : $"ML-DSA needs OpenSSL 3.5 or later, and this machine has {OpenSslLibrary.Version?.ToString() ?? "none"}; "
            + "use a system that has it, such as Debian 13, or an ECDSA or RSA key";
}
