using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Cryptography;
using Etcd.Pki.Managed;

namespace Etcd.Pki.Cluster;

/// <summary>The words of <c>--key-type</c>, and which type a cluster's keys have (docs/secure/pki.md#kinds-of-keys).</summary>
internal static class KeyTypes
{
    public const string Flag = "key-type";

    public const string Choices = "ecdsa-256, ecdsa-384, ecdsa-521, ed25519, rsa-2048 … rsa-8192, ml-dsa-44, ml-dsa-65, ml-dsa-87";

    public const string ClientWarning =
        "clients without ML-DSA cannot connect to members whose clients' CA has it; that includes Go's etcdctl and kube-apiserver";

    /// <summary>Reads <c>rsa-4096</c>. It does not check that such a key can be made.</summary>
    /// <returns>Null if the text does not have that form; see <see cref="Malformed"/>.</returns>
    public static KeySpec? Parse(string text) => text == "ed25519" ? new KeySpec(text, 256)
        : text.LastIndexOf('-') is > 0 and var dash
            && int.TryParse(text.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int bits)
            && (text[..dash] != KeySpec.MlDsaName || bits is 44 or 65 or 87)
            ? new KeySpec(text[..dash], bits)
            : null;

    public static string Malformed(string text) => $"--{Flag} {text}: write one of {Choices}";

    /// <summary>As <see cref="Parse"/> reads it.</summary>
    public static string NameOf(KeySpec? type) =>
        type is null ? "unknown" : type.Algorithm == "ed25519" ? type.Algorithm : $"{type.Algorithm}-{type.Bits}";

    public static bool IsMlDsa(this KeySpec? type) => type?.Algorithm == KeySpec.MlDsaName;

    public static KeySpec TypeOf(PrivateKey key) => new(key.Algorithm, key.Bits);

    /// <summary>The type of new keys under a managed cluster's CA, and of its successor. An adopted CA passes on only ML-DSA.</summary>
    public static KeySpec Under(X509Certificate2 ca) =>
        KeySpec.Of(ca.PublicKey) is { } type && (type.IsMlDsa() || CaNames.GenerationOf(ca) is not null) ? type : KeySpec.Default;

    /// <summary>Whether a member replaces its key before that CA certifies it. A key that was adopted with the cluster stays, unless the
    /// operator has chosen a type.</summary>
    public static bool MustReplace(PrivateKey key, X509Certificate2 ca) =>
        Under(ca) is var type && NameOf(type) != NameOf(TypeOf(key)) && (type != KeySpec.Default || TypeOf(key).IsMlDsa())
        && CaNames.GenerationOf(ca) is not null;

    /// <summary>The key is sound, and this machine lacks its algorithm. So no fix may be to delete or replace its file.</summary>
    public static bool IsUnsupportedKey(this PkiException error) => error.Code == (int)PkiErrorCategory.PrivateKey + PkiReason.Unavailable;

    /// <summary>An error that <see cref="IsUnsupportedKey"/>, with the place of the key.</summary>
    public static PkiException About(this PkiException error, string place) =>
        new(PkiErrorCategory.PrivateKey, PkiReason.Unavailable, $"this machine cannot use {place}", error.Fix);

    /// <summary>Why a member on this machine cannot use ML-DSA, with the fix; empty if it can.</summary>
    /// <param name="tlsMaxVersion">Its setting.</param>
    public static string FindMlDsaProblem(string tlsMaxVersion) => !MlDsa.IsSupported ? MlDsa.Problem
        : tlsMaxVersion == "TLS1.2" ? "ML-DSA needs TLS 1.3, which its settings forbid; remove tls-max-version from them"
        : "";
}
