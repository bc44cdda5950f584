using Etcd.Simulation.Managed;

// The sources that are compiled into the simulator find these classes before the real ones of the same names.
#pragma warning disable IDE0130, IDE0161
namespace Etcd.Cryptography
{
    internal sealed class SecureRandom : SeededSecrets
    {
        public static string GetText(ReadOnlySpan<char> letters, int length)
        {
            char[] text = new char[length];
            for (int i = 0; i < length; i++)
                text[i] = letters[GetBytes(1)[0] % letters.Length];
            return new string(text);
        }
    }
}

namespace Etcd.Enrollment
{
    internal sealed class CertificateReader : ParsedOnce;

    internal sealed class CertificateSignature : ParsedOnce;

    internal sealed class PrivateKeyReader : ParsedOnce;

    internal sealed class SHA256 : SeededSecrets;
}

namespace Etcd.Pki
{
    internal sealed class CertificateReader : ParsedOnce;

    internal sealed class PrivateKeyReader : ParsedOnce;

    internal sealed class SHA256 : SeededSecrets;
}

namespace Etcd.Certificates.Reading
{
    /// <summary>A certificate's serial number decides when it is renewed.</summary>
    internal static class SerialNumbers
    {
        public static byte[] Random() => [1, .. SeededSecrets.GetBytes(19)];
    }
}

namespace Etcd.Kubernetes
{
    internal sealed class CertificateReader : ParsedOnce;

    internal sealed class PrivateKeyReader : ParsedOnce;
}
