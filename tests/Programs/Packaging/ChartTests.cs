using System.Text.RegularExpressions;
using Etcd.TestKit;

namespace Packaging;

/// <summary>The Helm chart, with the real helm.</summary>
public sealed partial class ChartTests(Packages packages) : IClassFixture<Packages>
{
    private const string Everything = "archive.url=s3://backups/etcd,archive.secret=bucket,encryption.secret=key,audit.enabled=true,"
        + "restore.from=s3://backups/etcd,restore.at=2026-01-01T00:00:00Z,monitoring.rules=true,monitoring.serviceMonitor=true,"
        + "clients.shop.prefixes={/shop/},tls.otherNames={etcd.example.com,10.0.0.1,fd00::1},flags.quota-backend-bytes=8589934592,"
        + "spread.requireSeparateNodes=true,storage.className=fast,networkPolicy.clientsFrom[0].ipBlock.cidr=10.0.0.0/8,"
        + "clients.shop.passwordSecret=login,plainHttp=true";

    private static string Helm => RealTool.RequireFromConda("helm", "kubernetes-helm");

    private string Chart => Directory.GetFiles(packages.Output, "*.tgz").Single();

    [Theory]
    [InlineData("replicas=3")]
    [InlineData("podAnnotations=null,clients=null,storage.className=-")]
    [InlineData("replicas=0,recover=etcd-0,separateCopy=true")]
    [InlineData("restore.from=s3://backups/etcd,restore.rev=6000000177,restore.timeline=2")]
    [InlineData("flags.client-cert-auth=true,flags.enable-v2=false,flags.listen-metrics-urls=http://[::]:2381,flags.name=null")]
    [InlineData("flags.wal-dir=,extraEnv[0].name=ETCD_DATA_DIR,extraEnv[0].value=/data")]
    [InlineData("flags.enable-v2=true,flags.wal-dir=/var/lib/etcd/wal,flags.other-names=a.example,flags.strict-reconfig-check=false")]
    [InlineData(Everything)]
    [InlineData(Everything + ",encryption.sealKeys=true")]
    [InlineData(Everything + ",tls.mode=secrets")]
    [InlineData(Everything + ",tls.mode=certManager,tls.issuerRef.name=ca")]
    public void Values_PassTheLinter_AndGiveFlagsThatTheServerTakes(string values)
    {
        RealTool.Run(Helm, ["lint", "--strict", "--kube-version=1.34.3", Chart, "--set", values]).Succeeded();
        string manifests = Render(values, "--show-only=templates/statefulset.yaml").Succeeded().Output;
        manifests = manifests.Replace("$(OWN_NAMESPACE)", "etcd", StringComparison.Ordinal);
        string[] flags =
            [.. Flag().Matches(manifests.Replace("$(POD)", "etcd-0", StringComparison.Ordinal))
                .Select(static flag => flag.Groups["flag"].Value)];

        // It gets as far as asking for Kubernetes, which is the first step after the flags.
        var outside = new Dictionary<string, string> { ["KUBERNETES_SERVICE_HOST"] = "" };
        if (manifests.Contains("ETCD_ENCRYPTION_KEY", StringComparison.Ordinal))
            outside["ETCD_ENCRYPTION_KEY"] = $"file:{Path.Combine(Golden.Root, "../Libraries/Etcd.Encryption.Tests/Golden/version-1/key")}";
        ToolResult start = RealTool.Run(OurProgram.Native("etcd"), flags, environment: outside);

        Assert.Contains("--statefulset needs the Kubernetes API", start.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("replicas=4", "set replicas to an odd number")]
    [InlineData("replicas=-1", "/replicas")]
    [InlineData("replicaCount=3", "'replicaCount' not allowed")]
    [InlineData("clients.root.roles={root}", "cannot be called root")]
    [InlineData("clients.shop.readOnly=true", "needs prefixes or roles")]
    [InlineData("clients.shop.prefixes={/a},clients.shop.readonly=true", "'readonly' not allowed")]
    [InlineData("clients.shop.roles={root},clients.shop.readOnly=true", "does not limit roles")]
    [InlineData("clients.Shop.prefixes={/a}", "Shop")]
    [InlineData("tls.otherNames={https://etcd.example.com}", "/tls/otherNames")]
    [InlineData("tls.otherNames={10.0.0.1:2379}", "/tls/otherNames")]
    [InlineData("storage.size=100Mi", "no room for the write-ahead log")]
    [InlineData("archive.url=backups", "/archive/url")]
    [InlineData("restore.at=2026-01-01T00:00:00Z", "needs restore.from")]
    [InlineData(Everything + ",restore.rev=5", "either restore.at or restore.rev")]
    [InlineData("recover=data-etcd-0", "must name a pod")]
    [InlineData("tls.mode=certManager", "needs tls.issuerRef.name")]
    [InlineData("flags.client-cert-auth=false", "set clients.NAME.roles={root}")]
    [InlineData("flags.listen-client-urls=http://0.0.0.0:2379", "known by their certificates")]
    [InlineData("flags.listen-metrics-urls=http://127.0.0.1:2381", "the probes need")]
    [InlineData("flags.data-dir=/tmp/data", "without their data")]
    [InlineData("flags.cert-file=", "set tls.mode")]
    [InlineData(Everything + ",encryption.sealKeys=true,tls.mode=secrets", "needs tls.mode=managed")]
    [InlineData(Everything + ",flags.archive-url=", "would undo archive.url")]
    [InlineData("extraEnv[0].name=ETCD_CONFIG_FILE,extraEnv[0].value=/a", "remove ETCD_CONFIG_FILE from extraEnv")]
    [InlineData("fullnameOverride=Store", "cannot name a StatefulSet")]
    [InlineData("serviceAccount.create=false", "needs serviceAccount.name")]
    [InlineData("service.nodePort=30379", "needs service.type")]
    [InlineData("clients.a.prefixes={/a},clients.a.readOnly=true,clients.a.quota=1Gi", "a quota needs prefixes")]
    [InlineData("clients.a.prefixes={/a},clients.a.passwordKey=key", "needs passwordSecret")]
    [InlineData("clients.a.prefixes={/a},clients.a.passwordSecret=etcd-client-a", "choose another name")]
    [InlineData("clients.a.prefixes={/a},clients.a.secretName=etcd-cluster", "has another use")]
    [InlineData("clients.a.prefixes={/a},clients.a.secretName=etcd-client-helm-test", "has another use")]
    [InlineData(Everything + ",affinity.podAntiAffinity.a=b", "would undo spread")]
    [InlineData(Everything + ",clients.shop.namespace=shop,tls.mode=certManager,tls.issuerRef.name=ca", "kind=ClusterIssuer")]
    public void Values_ThatCannotWork_AreRejected(string values, string problem)
    {
        ToolResult rendering = Render(values);
        Assert.Equal(1, rendering.ExitCode);
        Assert.Contains(problem, rendering.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Package_NamesTheImageOfItsRelease_AndHasTheAlerts()
    {
        string tag = RealTool.Run(Path.Combine(Packages.Sources, "version.sh"), ["image-tag"]).Succeeded().Output.Trim();
        string manifests = Render("monitoring.rules=true").Succeeded().Output;
        Assert.Contains($"image: localhost/etcd:{tag}\n", manifests, StringComparison.Ordinal);
        Assert.Contains("alert: EtcdMemberDown\n", manifests, StringComparison.Ordinal);
    }

    [Fact]
    public void Revision_ThatArrivesAsAFloat_KeepsItsDigits() => Assert.Contains(
        "\"--statefulset-restore-rev=6000000177\"",
        Render("restore.from=s3://backups/etcd", "--set-json=restore.rev=6000000177").Succeeded().Output, StringComparison.Ordinal);

    [Fact]
    public void Recovery_UnderAnyChart_KeepsTheVolumes()
    {
        Assert.Contains("whenScaled: Retain", Render("recover=etcd-0").Succeeded().Output, StringComparison.Ordinal);
        Assert.All(["deploy/kubernetes.md", "deploy/bitnami.md"], static guide =>
            Assert.DoesNotMatch("(--replicas|replicaCount)[ =]0", File.ReadAllText(Path.Combine(Packages.Sources, "..", "docs", guide))));
    }

    [Fact]
    public void Recovery_GetsTheArchiveAndTheKeyOfThePods()
    {
        string job = Render(
            "recover=etcd-0,archive.url=s3://b/etcd,archive.secret=bucket,flags.encryption-key=file:/k,recoverFlags={--timeline=2}",
            "--show-only=templates/recover.yaml").Succeeded().Output;
        Assert.All(
            ["--archive-url=s3://b/etcd", "--encryption-key=file:/k", "--timeline=2", "{name: \"bucket\"}", "serviceAccountName: etcd"],
            text => Assert.Contains(text, job, StringComparison.Ordinal));
    }

    [Fact]
    public void Recovery_ThatFails_IsNotRepeated()
    {
        string job = Render("recover=etcd-0", "--show-only=templates/recover.yaml").Succeeded().Output;
        Assert.All(["backoffLimit: 0", "restartPolicy: Never", "--wait"], text => Assert.Contains(text, job, StringComparison.Ordinal));
    }

    [Fact]
    public void PlainManifests_AreWhatTheChartRenders() => Assert.Equal(
        RealTool.Run(Path.Combine(Packages.Sources, "kubernetes", "render.sh"), [Helm]).Succeeded().Output,
        File.ReadAllText(Path.Combine(Packages.Sources, "kubernetes", "cluster.yaml")));

    private ToolResult Render(string values, params string[] more) =>
        RealTool.Run(Helm, ["template", "etcd", Chart, "--set", values, .. more]);

    [GeneratedRegex("""^ +- "?(?<flag>--[^"\n]*)""", RegexOptions.Multiline)]
    private static partial Regex Flag();
}
