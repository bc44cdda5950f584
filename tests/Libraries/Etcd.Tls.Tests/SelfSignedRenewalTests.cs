using System.Security.Cryptography.X509Certificates;
using Etcd.Foundation.Logging;
using Etcd.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Tls.Tests;

public sealed class SelfSignedRenewalTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly FakeTimeProvider _clock = new(DateTimeOffset.UtcNow);

    [Theory]
    [InlineData(366, true)]
    [InlineData(366, false)]
    [InlineData(-400, true)]
    [InlineData(-400, false)]
    public void Certificate_NotValidAtThePresentTime_IsReplaced(int days, bool restarts)
    {
        using TlsPolicy first = Start();
        _clock.AdjustTime(_clock.GetUtcNow().AddDays(days));
        using TlsPolicy? second = restarts ? Start() : null;
        X509Certificate2 shown = Shown(second ?? first);
        Assert.InRange(_clock.GetUtcNow().UtcDateTime, shown.NotBefore.ToUniversalTime(), shown.NotAfter.ToUniversalTime());
    }

    /// <summary>Clients may have a copy of it.</summary>
    [Theory]
    [InlineData(364)]
    [InlineData(4000)]
    [InlineData(-2)]
    [InlineData(-4000)]
    public void Certificate_AfterAWrongClockIsCorrected_IsTheFirstOneAgain(int days)
    {
        using TlsPolicy policy = Start();
        string first = Shown(policy).Thumbprint;
        _clock.AdjustTime(_clock.GetUtcNow().AddDays(days));
        Shown(policy);
        _clock.AdjustTime(_clock.GetUtcNow().AddDays(-days));
        Assert.Equal(first, Shown(policy).Thumbprint);
    }

    [Theory]
    [InlineData("cert.pem", 0)]
    [InlineData("cert.pem", 100)]
    [InlineData("key.pem", 0)]
    [InlineData("key.pem", 100)]
    public void File_HalfWritten_IsReplaced(string name, int bytes)
    {
        Start().Dispose();
        File.WriteAllBytes(_folder.Combine(name), File.ReadAllBytes(_folder.Combine(name))[..bytes]);
        using TlsPolicy policy = Start();
        using X509Certificate2 pair = X509Certificate2.CreateFromPemFile(_folder.Combine("cert.pem"), _folder.Combine("key.pem"));
        Assert.Equal(pair.Thumbprint, Shown(policy).Thumbprint);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void ExpiredCertificate_RenewalIsOffOrCannotWrite_StaysInUse(bool renews)
    {
        using TlsPolicy first = Start(renews);
        string thumbprint = Shown(first).Thumbprint;
        if (renews)
            Directory.CreateDirectory(_folder.Combine("previous-cert.pem"));
        _clock.Advance(TimeSpan.FromDays(366));
        using TlsPolicy second = Start(renews);
        Assert.Equal([thumbprint, thumbprint], [Shown(first).Thumbprint, Shown(second).Thumbprint]);
    }

    [Fact]
    public void Validity_BeyondTheCalendar_EndsInItsLastYear()
    {
        using TlsPolicy policy = Start(years: 9000);
        Assert.Equal(9999, Shown(policy).NotAfter.Year);
    }

    public void Dispose() => _folder.Dispose();

    private static X509Certificate2 Shown(TlsPolicy policy) => policy.OwnCertificates.First().Certificate;

    private TlsPolicy Start(bool renews = true, int years = 1)
    {
        SelfSignedFiles files = SelfSignedFiles.Prepare(_folder.Path, ["127.0.0.1"], years, Logger.None, _clock, renews);
        var settings = new TlsSettings { CertFile = files.CertFile, KeyFile = files.KeyFile, IsSelfSigned = true, Generated = files };
        return TlsPolicy.Load(settings, Logger.None, _clock);
    }
}
