using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Cryptography;
using Etcd.Foundation;

namespace Etcd.Certificates.Keys;

/// <summary>Puts private keys where the system's TLS needs them, and removes their files again. Every RSA or ECDSA key passes here on its
/// way to the framework's TLS. Thread-safe.</summary>
/// <remarks>.NET deletes a key's file when the last certificate object that has the key is disposed or finalized. No finalizer runs when a
/// process exits, so <see cref="Shared"/> disposes the remaining objects then. A process that is killed leaves its files.</remarks>
public sealed class TlsKeys : IDisposable
{
    private readonly TlsKeyStorage _storage;
    private readonly Func<byte[], X509KeyStorageFlags, X509Certificate2> _import;
    private readonly Lock _lock = new();
    // By the certificate's hash. .NET shares Schannel's credentials among all users of a certificate, so its key must outlive each user.
    private readonly Dictionary<string, X509Certificate2> _stored = [];
    private readonly ConditionalWeakTable<X509Certificate2, object?> _withFiles = [];

    /// <param name="import">Loads PKCS#12, as <see cref="Import"/> does.</param>
    internal TlsKeys(TlsKeyStorage storage, Func<byte[], X509KeyStorageFlags, X509Certificate2> import) =>
        (_storage, _import) = (storage, import);

    public static TlsKeys Shared { get; } = ForThisProcess();

    /// <param name="pair">A certificate with its private key. The caller gives it up.</param>
    /// <returns>The certificate to use instead. The caller may dispose it.</returns>
    /// <exception cref="CryptographicException">The key store does not accept the key.</exception>
    public X509Certificate2 Prepare(X509Certificate2 pair)
    {
        if (_storage == TlsKeyStorage.Memory)
            return pair;
        if (_storage == TlsKeyStorage.Keychain)
            return Track(pair);
        using (pair)
        {
            lock (_lock)
                return Track(new X509Certificate2(FindOrStore(pair)));
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _stored.Clear();
            foreach ((X509Certificate2 certificate, _) in _withFiles)
                certificate.Dispose();
        }
    }

    internal static X509Certificate2 Import(byte[] pkcs12, X509KeyStorageFlags place) =>
        X509CertificateLoader.LoadPkcs12(pkcs12, password: null, place);

    private static TlsKeys ForThisProcess()
    {
        var keys = new TlsKeys(SystemCryptography.Current.KeyStorage, Import);
        if (keys._storage != TlsKeyStorage.Memory)
        {
            AppDomain.CurrentDomain.ProcessExit += (_, _) => keys.Dispose();
            ProcessEnd.Exiting += keys.Dispose;
        }
        return keys;
    }

    private X509Certificate2 FindOrStore(X509Certificate2 pair)
    {
        string hash = pair.GetCertHashString(HashAlgorithmName.SHA256);
        if (_stored.TryGetValue(hash, out X509Certificate2? known))
            return known;
        // Renewals must not fill the store. A copy that is still in use keeps its key.
        foreach ((string old, X509Certificate2 certificate) in _stored)
        {
            if (certificate.NotAfter.ToUniversalTime() < DateTime.UtcNow && _stored.Remove(old))
                certificate.Dispose();
        }
        return _stored[hash] = Track(Store(pair));
    }

    /// <summary>Loading PKCS#12 creates a key file. The flags ask neither to keep that file nor to allow an export of the key.</summary>
    private X509Certificate2 Store(X509Certificate2 pair)
    {
        byte[] pkcs12 = pair.Export(X509ContentType.Pkcs12);
        try
        {
            return _import(pkcs12, X509KeyStorageFlags.UserKeySet);
        }
        catch (CryptographicException)
        {
            // An account whose profile is not loaded, as under IIS, has no key store of its own.
            return StoreForMachine(pkcs12);
        }
        finally
        {
            CryptographicOperations.ZeroMemory(pkcs12);
        }
    }

    private X509Certificate2 StoreForMachine(byte[] pkcs12)
    {
        try
        {
            return _import(pkcs12, X509KeyStorageFlags.MachineKeySet);
        }
        catch (CryptographicException rejected)
        {
            throw new CryptographicException(
                $"TLS needs the private key in the user's or the machine's key store, and both rejected it ({rejected.Message}); "
                + "run the program with a loaded user profile",
                rejected);
        }
    }

    private X509Certificate2 Track(X509Certificate2 certificate)
    {
        _withFiles.AddOrUpdate(certificate, null);
        return certificate;
    }
}
