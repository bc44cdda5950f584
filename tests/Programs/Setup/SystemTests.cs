using Etcd.TestKit;
using static Setup.Machines;

namespace Setup;

/// <summary>Members with every feature on, under the libraries and restrictions of the systems that the manual names.</summary>
public sealed class SystemTests
{
    private const string Check = "etcd check -- --listen-peer-urls http://$NET.1:2380 --listen-client-urls http://$NET.1:2379 "
        + "--advertise-client-urls http://$NET.1:2379";

    [Fact]
    public async Task OldestOpenSsl_RunsEveryFeature()
    {
        using var site = new Machines();
        UseOldestOpenSsl(site);

        await UseEveryFeatureAsync(site, "$URL");

        await site.RunAsync(
            "env -i openssl req -x509 -newkey ed25519 -nodes -subj /CN=e -addext subjectAltName=IP:$NET.3 -keyout e.key -out e.pem");
        await site.StartAsync("e", "etcd --cert-file e.pem --key-file e.key --trusted-ca-file e.pem --listen-peer-urls http://$NET.3:2380 "
            + "--listen-client-urls https://$NET.3:2379 --advertise-client-urls https://$NET.3:2379");
        await site.RunAsync("etcdctl --endpoints https://$NET.3:2379 --dial-timeout 60s --cacert e.pem --cert e.pem --key e.key put k v");
    }

    /// <summary>Only the programs of the packages are linked for it, so <c>./dev release</c> runs this with them.</summary>
    [Fact(Explicit = true)]
    public async Task OldestGlibc_RunsEveryFeature()
    {
        Assert.SkipWhen(OurProgram.FindPublished("etcdutl") is null, "ETCD_PUBLISHED_PROGRAMS must name the programs of ./dev package");
        string glibc = RealTool.RequireLibrary("glibc-2.28", "libc.so.6"), loader = Directory.GetFiles(glibc, "ld-linux*").Single();
        using var site = new Machines();
        UseOldestOpenSsl(site);
        Directory.CreateDirectory(site.PathOf("bin"));
        foreach (string name in new[] { "etcd", "etcdctl", "etcdutl" })
        {
            string script = $"#!/bin/sh\nexec {loader} --library-path {glibc}:$LD_LIBRARY_PATH {OurProgram.Native(name)} \"$@\"\n";
            Executable.Write(site.PathOf($"bin/{name}"), script);
        }
        site.Variables["PATH"] = $"{site.PathOf("bin")}:/usr/bin:/bin";

        await UseEveryFeatureAsync(site, "$URL");
    }

    [Fact]
    public async Task FipsProviderInAContainer_RunsEveryFeature()
    {
        using var site = new Machines(SystemCallFilter.OfContainers());
        await using RealS3 bucket = await RealS3.StartMinioAsync();
        foreach ((string name, string value) in bucket.Environment.Where(static each => each.Value.Length > 0))
            site.Variables[name] = value;
        site.Variables["OPENSSL_MODULES"] = RealTool.RequireLibrary("openssl-fips", "fips.so");
        await site.RunAsync("openssl fipsinstall -module $OPENSSL_MODULES/fips.so -out fips.cnf");
        UseProviders(site, $"fips = fips_sect\n{site.Read("fips.cnf")}");
        await site.FailAsync("openssl md5 key");
        await site.RunAsync($"{Check} --archive-url {RealS3.Url("fips")}");

        await UseEveryFeatureAsync(site, RealS3.Url("fips"));

        // The server must not get around the configuration.
        const string Connect = "env -i openssl s_client -connect $NET.2:2380 -tls1_3 </dev/null -ciphersuites";
        await site.RunAsync($"{Connect} TLS_AES_128_GCM_SHA256 || true", "Cipher is TLS_AES");
        await site.RunAsync($"{Connect} TLS_CHACHA20_POLY1305_SHA256 || true", "Cipher is (NONE)");
    }

    [Fact]
    public async Task LimitedAddressSpace_HasRoomForASmallDatabase()
    {
        using var site = new Machines();
        await site.RunAsync("etcd init --name a --address $NET.1 --dir a");

        await site.StartAsync("a", $"prlimit --as={16L << 30} etcd --config-file a/etcd.yaml");

        await site.RunAsync($"{As("a", "put k v")} && {As("a", "defrag")}", "Finished");
    }

    [Fact]
    public async Task WithoutEd25519_CheckNamesTheWayOn()
    {
        using var site = new Machines();
        UseProviders(site, "");

        await site.FailAsync($"ETCD_AUDIT_LOG_PATH=audit.log {Check}", "cannot sign", "ETCD_AUDIT_LOG_PATH=\"\"");
        await site.RunAsync($"ETCD_AUDIT_LOG_PATH=\"\" {Check}");
        await site.FailAsync("etcdutl audit verify key", "cannot verify checkpoints");
    }

    [Fact]
    public async Task ManyProcessors_DoNotMeanAsManyThreads()
    {
        using var site = new Machines();
        site.Variables["DOTNET_PROCESSOR_COUNT"] = "192";
        await site.RunAsync("etcd init --name a --address $NET.1 --dir a");
        await site.StartAsync("a", "sh -c 'echo $$ >pid; exec etcd --config-file a/etcd.yaml'");

        await site.RunAsync(As("a", "user add one:password"));

        string[] threads = (await site.RunAsync("cat /proc/$(cat pid)/task/*/comm || true")).Split('\n');
        Assert.InRange(threads.Count(static name => name.StartsWith("etcd-login", StringComparison.Ordinal)), 1, 16);
    }

    private static async Task UseEveryFeatureAsync(Machines site, string archive)
    {
        await site.InitAsync("a", 1, $"$KEY --archive-url {archive}");
        await site.RunAsync($"{Join("b", 2)} $KEY", "Start it");
        await site.StartAsync("b");
        await site.UntilAsync(As("b", "put greeting hello"), "OK");
        await site.RunAsync(As("a", "defrag && etcdctl snapshot save copy.db && etcdctl encryption rotate"));
        await site.UntilAsync($"etcdutl archive verify {archive} $KEY -w json", "\"ok\":true");
        await site.RestartAsync("a");
        await site.UntilAsync(As("a", "get greeting"), "hello");
        await site.StopAsync("a");
        await site.RunAsync("etcdutl audit verify a/log/audit.log --checkpoint a/data/audit/checkpoint");
    }

    /// <summary>Empty files in the search path keep OpenSSL 3 from being loaded.</summary>
    private static void UseOldestOpenSsl(Machines site)
    {
        site.Variables["LD_LIBRARY_PATH"] = $"{site.PathOf("")}:{RealTool.RequireLibrary("openssl-1.1", "libssl.so.1.1")}";
        site.Variables["OPENSSL_CONF"] = "/dev/null";
        File.WriteAllText(site.PathOf("libssl.so.3"), "");
        File.WriteAllText(site.PathOf("libcrypto.so.3"), "");
    }

    /// <summary>Leaves OpenSSL with these providers and the base provider, which has no algorithms.</summary>
    private static void UseProviders(Machines site, string providers) => File.WriteAllText(
        site.Variables["OPENSSL_CONF"] = site.PathOf("openssl.cnf"),
        $"openssl_conf = init\n[init]\nproviders = all\n[base]\nactivate = 1\n[all]\nbase = base\n{providers}");
}
