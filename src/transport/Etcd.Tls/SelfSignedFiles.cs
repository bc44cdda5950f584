using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Tls.Material;

namespace Etcd.Tls;

/// <summary>The pair that <c>--auto-tls</c> and <c>--peer-auto-tls</c> serve with: made on the first start, and again when it is damaged
/// or not valid at the present time.</summary>
/// <remarks>It keeps listeners on the wire from reading along. It proves nothing: anybody on the network path can show one like it.
/// Clients may have been given a copy of the certificate, so it is never replaced early. The replaced one is kept and comes back when it is
/// valid again, which undoes a renewal by a wrong clock. Thread-safe.</remarks>
public sealed class SelfSignedFiles
{
    private const int SerialBytes = 16;
    private const int DaysPerYear = 365;

    private const UnixFileMode KeyMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode CertMode = KeyMode | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private static readonly TimeSpan s_retry = TimeSpan.FromMinutes(1);
    private static readonly DateTime s_latestEnd = new(9999, 12, 30, 0, 0, 0, DateTimeKind.Utc);

    private readonly string _folder;
    private readonly string[] _hosts;
    private readonly int _years;
    private readonly Logger _log;
    private readonly TimeProvider _clock;
    private readonly Lock _lock = new();
    // The files need no look while the clock is between these two.
    private (DateTime From, DateTime Until) _settled = (DateTime.MaxValue, DateTime.MinValue);

    private SelfSignedFiles(string folder, string[] hosts, int years, bool renews, Logger log, TimeProvider clock) =>
        (_folder, _hosts, _years, Renews, _log, _clock) = (folder, hosts, years, renews, log, clock);

    public string CertFile => Path.Combine(_folder, "cert.pem");

    public string KeyFile => Path.Combine(_folder, "key.pem");

    internal bool Renews { get; }

    private string PreviousFile => Path.Combine(_folder, "previous-cert.pem");

    /// <summary>Finds or makes <c>cert.pem</c> and <c>key.pem</c>.</summary>
    /// <param name="folder"><c>fixtures/client</c> or <c>fixtures/peer</c> in the data directory.</param>
    /// <param name="hosts">Names and addresses of the listen URLs; they become the alternative names.</param>
    /// <param name="years">How long a new one is valid; of 365 days each.</param>
    /// <param name="renews">False: files that exist are never replaced.</param>
    /// <exception cref="TlsConfigException">The validity is not positive, or there is no usable pair and none can be written.</exception>
    public static SelfSignedFiles Prepare(
        string folder, IEnumerable<string> hosts, int years, Logger log, TimeProvider clock, bool renews = true)
    {
        if (years <= 0)
            throw new TlsConfigException("selfSignedCertValidity is invalid,it should be greater than 0", "write a number of years after --self-signed-cert-validity, 1 is the default");
        if (!OpenSslLibrary.IsPresent)
            throw new TlsConfigException($"tls: {OpenSslLibrary.Problem}", OpenSslLibrary.Fix);
        var files = new SelfSignedFiles(folder, [.. hosts.Where(static host => host.Length > 0)], years, renews, log, clock);
        if (!renews && File.Exists(files.CertFile) && File.Exists(files.KeyFile))
            return files;
        if (files.TryRenew() is { } failure)
        {
            if (!files.HasPair())
                throw failure;
            files.WarnOf(failure);
        }
        return files;
    }

    public void Deconstruct(out string certFile, out string keyFile) => (certFile, keyFile) = (CertFile, KeyFile);

    /// <summary>Before a handshake: replaces the certificate if the clock has left its validity.</summary>
    internal void KeepValid()
    {
        if (!Renews)
            return;
        lock (_lock)
        {
            DateTime now = _clock.GetUtcNow().UtcDateTime;
            if ((now < _settled.From || now > _settled.Until) && TryRenew() is { } failure)
                WarnOf(failure);
        }
    }

    private void WarnOf(TlsConfigException failure) =>
        _log.Warn("cannot renew the generated certificate; the old one stays in use", LogField.Error(failure), ("cure", failure.Fix));

    /// <returns>Null if the files are valid afterwards.</returns>
    private TlsConfigException? TryRenew()
    {
        DateTime now = _clock.GetUtcNow().UtcDateTime;
        try
        {
            _settled = Renew(now);
            return null;
        }
        catch (Exception failed) when (failed is PkiException or IOException or UnauthorizedAccessException)
        {
            _settled = (now, now + s_retry);
            return new TlsConfigException(
                failed is PkiException ? failed.Message : $"mkdir {_folder}: {failed.Message}",
                $"{_folder} must be a folder that the user running etcd can write");
        }
    }

    /// <returns>The time for which the result holds.</returns>
    private (DateTime From, DateTime Until) Renew(DateTime now)
    {
        CreateFolder(Path.GetFullPath(_folder));
        AtomicFile.RemoveLeftovers(_folder);
        using PrivateKey key = ReadKey() ?? CreateKey();
        Dated? current = Read(CertFile, key), previous = Read(PreviousFile, key);
        if (previous is not null && previous.Covers(now))
        {
            Write(CertFile, previous.Pem, CertMode);
            File.Delete(PreviousFile);
            _log.Info("restored the previous generated certificate, which is valid again", ("path", CertFile));
            return (previous.From, previous.Until);
        }
        if (current is null || !current.Covers(now))
        {
            if (current is not null)
                Write(PreviousFile, (previous = current).Pem, CertMode);
            current = CreateCertificate(key, now);
        }
        if (previous is null)
            return (current.From, current.Until);
        return previous.From > now
            ? (current.From, new[] { current.Until, previous.From }.Min())
            : (new[] { current.From, previous.Until }.Max(), current.Until);
    }

    private bool HasPair()
    {
        try
        {
            using PrivateKey? key = ReadKey();
            return key is not null && Read(CertFile, key) is not null;
        }
        catch (PkiException)
        {
            return false;
        }
    }

    /// <summary>Null if the file is missing or damaged. A file that cannot be opened is an error: it may be sound.</summary>
    private PrivateKey? ReadKey() => Parse(KeyFile, static text => PrivateKeyReader.Read(text));

    private static Dated? Read(string file, PrivateKey key) => Parse(file, text =>
    {
        using X509Certificate2 certificate = CertificateReader.ReadAll(text)[0];
        return key.Matches(certificate.PublicKey)
            ? new Dated(text, certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime())
            : null;
    });

    private static T? Parse<T>(string file, Func<string, T?> parse)
        where T : class
    {
        string text = File.Exists(file) ? InputFile.ReadText(file) : "";
        try
        {
            return parse(text);
        }
        catch (PkiException)
        {
            return null;
        }
    }

    private PrivateKey CreateKey()
    {
        PrivateKey key = PrivateKey.Generate(new KeySpec("ecdsa", 521));
        Write(KeyFile, key.ToPem(), KeyMode);
        _log.Info("created key file", ("path", KeyFile));
        return key;
    }

    private Dated CreateCertificate(PrivateKey key, DateTime now)
    {
        DateTime end = now.AddDays(Math.Min((double)_years * DaysPerYear, (s_latestEnd - now).TotalDays));
        _log.Warn("automatically generate certificates", ("certificate-validity-bound-not-after", CertificateDates.Format(end)));
        string pem = PemItem.Write("CERTIFICATE", Sign(key, _hosts, new DateTimeOffset(now), new DateTimeOffset(end)));
        Write(CertFile, pem, CertMode);
        _log.Info("created cert file", ("path", CertFile));
        return new Dated(pem, now, end);
    }

    private static void Write(string file, string pem, UnixFileMode mode) =>
        AtomicFile.Write(file, System.Text.Encoding.ASCII.GetBytes(pem), mode);

    private static byte[] Sign(PrivateKey key, IEnumerable<string> hosts, DateTimeOffset now, DateTimeOffset end)
    {
        var name = new SubjectName { Organization = ["etcd"] };
        var request = new CertificateRequest(
            name.ToX500(), PublicKey.CreateFromSubjectPublicKeyInfo(key.ExportPublicKey(), out _), HashAlgorithmName.SHA512);
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyEncipherment, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(KeyUsages.ServerAuth, null)], critical: false));
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: false, hasPathLengthConstraint: false, 0, critical: true));
        AlternativeNames names = AlternativeNames.FromHosts(hosts.Distinct(StringComparer.OrdinalIgnoreCase));
        if (!names.IsEmpty)
            request.CertificateExtensions.Add(names.ToExtension(isCritical: false));
        byte[] serial = RandomNumberGenerator.GetBytes(SerialBytes);
        serial[0] &= 0x7f; // Positive.
        using X509Certificate2 certificate = request.Create(name.ToX500(), key.CreateSignatureGenerator(), now, end, serial);
        return certificate.RawData;
    }

    /// <summary>The data directory may be made here, and must be as private as this folder: .NET gives the mode to the last folder only.</summary>
    private static void CreateFolder(string folder)
    {
        if (Directory.Exists(folder))
            return;
        if (Path.GetDirectoryName(folder) is { } parent)
            CreateFolder(parent);
        RealFileSystem.CreatePrivateDirectory(folder);
    }

    private sealed record Dated(string Pem, DateTime From, DateTime Until)
    {
        public bool Covers(DateTime time) => From <= time && time <= Until;
    }
}
