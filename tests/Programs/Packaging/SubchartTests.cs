using Etcd.TestKit;

namespace Packaging;

/// <summary>The chart under two aliases of a parent chart, with the values that people expect of any chart.</summary>
public sealed class SubchartTests : IDisposable
{
    private const string Helm3 = "helm-3", Helm4 = "kubernetes-helm";

    private readonly TempDirectory _parent = new();

    public SubchartTests()
    {
        Directory.CreateDirectory(_parent.Combine("charts"));
        RealTool.Run("/bin/cp", ["-rL", Path.Combine(Packages.Sources, "chart"), _parent.Combine("charts/etcd")]).Succeeded();
        File.WriteAllText(_parent.Combine("Chart.yaml"), """
            {apiVersion: v2, name: parent, version: 1.0.0, dependencies: [
              {name: etcd, version: 0.0.0, alias: store}, {name: etcd, version: 0.0.0, alias: locks, condition: locks.enabled}]}
            """);
    }

    public void Dispose() => _parent.Dispose();

    [Theory]
    [InlineData(Helm3)]
    [InlineData(Helm4)]
    public void SecondAlias_NeedsItsOwnName_AndTheFirstKeepsItsName(string helm)
    {
        Assert.Contains("set nameOverride", Render(helm, "{}").Error, StringComparison.Ordinal);
        HasAll(Render(helm, "locks: {nameOverride: locks}").Succeeded().Output, "serviceName: app-etcd-", "serviceName: app-locks-");
    }

    [Theory]
    [InlineData(Helm3)]
    [InlineData(Helm4)]
    public void UsualValues_ReachEveryObject_ButNoFieldThatIsFixed(string helm)
    {
        string[] objects = RenderStore(helm, """
            global: {imagePullSecrets: [shared], storageClass: fast}
            store:
              fullnameOverride: kv
              imagePullSecrets: [{name: own}]
              commonLabels: {team: shop, app: other}
              commonAnnotations: {owner: shop}
              podSecurityContext: {runAsUser: ""}
              containerSecurityContext: {readOnlyRootFilesystem: false}
              affinity: {nodeAffinity: {a: b}}
              topologySpreadConstraints: [{topologyKey: rack}]
              service: {type: LoadBalancer, port: 443, annotations: {balancer: inner}}
              monitoring: {serviceMonitor: true}
              plainHttp: true
              recover: kv-0
            """);

        Assert.All(objects, static each => HasAll(each, "\n  name: kv", "\n    team: shop", "\n    owner: shop", "\n    app: kv"));
        Assert.All(["StatefulSet", "Job", "Pod"], kind => HasAll(
            OfKind(objects, kind), """[{"name":"own"},{"name":"shared"}]""", """{"a":"b"}""", "\"readOnlyRootFilesystem\":false"));
        string set = OfKind(objects, "StatefulSet");
        HasAll(set, "selector:\n    matchLabels: {app: kv}\n", "- metadata: {name: data}\n", "podAntiAffinity", "rack");
        Assert.DoesNotMatch("runAsUser|storageClassName|/zone", set);
        HasAll(OfKind(objects, "ServiceMonitor"), "replacement: kv-etcd");
        string exposed = Assert.Single(objects, static each => each.Contains("LoadBalancer", StringComparison.Ordinal));
        HasAll(exposed, "port: 443,", "balancer: inner");
        Assert.DoesNotContain("password", exposed, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{}", "mirror.example/etcd")]
    [InlineData("{repository: team/etcd}", "mirror.example/team/etcd")]
    [InlineData("{repository: 'own.example:5000/etcd'}", "own.example:5000/etcd")]
    [InlineData("{registry: localhost}", "localhost/etcd")]
    public void GlobalRegistry_AppliesUnlessTheImageNamesItsOwn(string image, string expected) => HasAll(
        OfKind(RenderStore(Helm4, $"global:\n  imageRegistry: mirror.example\nstore:\n  image: {image}"), "StatefulSet"),
        $"image: {expected}:VERSION\n");

    [Fact]
    public void Client_InAnotherNamespace_OpensOnlyItsTwoSecretsThere_AndNoPlainPort()
    {
        string[] objects = RenderStore(Helm4, "store: {clients: {a: {prefixes: [/a], namespace: shop, passwordSecret: login}}}");

        string[] there = [.. objects.Where(static each => each.Contains("\n  namespace: \"shop\"", StringComparison.Ordinal))];
        HasAll(OfKind(there, "Secret"), "name: app-etcd-client-a\n");
        Assert.EndsWith(
            """
            rules:
              - {apiGroups: [""], resources: [secrets], resourceNames: [app-etcd-client-a], verbs: [get, watch, patch]}
              - {apiGroups: [""], resources: [secrets], resourceNames: ["login"], verbs: [get, watch]}
            """,
            OfKind(there, "Role").TrimEnd(), StringComparison.Ordinal);
        Assert.DoesNotMatch("login|client-a", OfKind([.. objects.Except(there)], "Role"));
        HasAll(OfKind(objects, "StatefulSet"), "\"--statefulset-password-urls=https://0.0.0.0:2382\"");
        HasAll(OfKind(objects, "NetworkPolicy"), "[{port: 2379}, {port: 2382}]");
    }

    [Theory]
    [InlineData("managed", "", 1)]
    [InlineData("managed", "secretName: drill", 0)]
    [InlineData("certManager", "secretName: drill", 0)]
    public void Releases_OfOneName_ShareNoRights_AndNoSecretThatIsNamed(string mode, string field, int sharedSecrets)
    {
        string[] shared = [.. IdentitiesIn("production", "").Intersect(IdentitiesIn("drill", field))];

        Assert.Equal(Enumerable.Repeat("kind: Secret", sharedSecrets), shared.Select(static each => each.Split('\n')[0]));

        IEnumerable<string> IdentitiesIn(string home, string more) => RenderStore(Helm4, $$"""
            store:
              tls: {issuerRef: {name: ca, kind: ClusterIssuer}, mode: {{mode}} }
              clients:
                a: {prefixes: [/a], namespace: shop, passwordSecret: login, {{more}} }
            """, $"--namespace={home}")
            .Select(static each => each.Split("\napiVersion: ")[1].Split('\n', 2)[1].Split("\n  labels:")[0]);
    }

    [Theory]
    [InlineData(Helm3, true)]
    [InlineData(Helm4, false)]
    public void AccountAndIpFamilies_ReachEveryUse_AndMeshesAdmitOnlyClients(string helm, bool createsAccount)
    {
        string[] objects = RenderStore(helm, $$"""
            store:
              serviceAccount: {create: {{createsAccount}}, name: own}
              service: {ipFamilyPolicy: PreferDualStack}
              clients: {a: {prefixes: [/a], namespace: shop} }
              networkPolicy: {clientsFrom: [podSelector: {}], metricsFrom: [namespaceSelector: {}]}
              plainHttp: true
              recover: app-etcd-0
            """);

        Assert.Equal(createsAccount ? 1 : 0, CountWith("kind: ServiceAccount\nmetadata:\n  name: own\n"));
        Assert.Equal((2, 2), (CountWith("serviceAccountName: own\n"), CountWith("{kind: ServiceAccount, name: own,")));
        Assert.Equal(3, CountWith("\n  ipFamilyPolicy: \"PreferDualStack\"\n"));
        HasAll(OfKind(objects, "StatefulSet"), "automountServiceAccountToken: true", "apiVersion: v1\n      kind: PersistentVolumeClaim\n");
        HasAll(OfKind(objects, "NetworkPolicy"), "[{port: 4143}, {port: 15008}]\n      from: [{\"podSelector\":{}},", "169.254.7.127/32");

        int CountWith(string text) => objects.Count(each => each.Contains(text, StringComparison.Ordinal));
    }

    private static void HasAll(string text, params string[] parts) =>
        Assert.All(parts, part => Assert.Contains(part, text, StringComparison.Ordinal));

    private static string OfKind(string[] objects, string kind) =>
        Assert.Single(objects, each => each.Contains($"\nkind: {kind}\n", StringComparison.Ordinal));

    private string[] RenderStore(string helm, string values, params string[] flags) =>
        Render(helm, values + "\nlocks: {enabled: false}", flags).Succeeded().Output.Split("---\n", StringSplitOptions.RemoveEmptyEntries);

    private ToolResult Render(string helm, string values, params string[] flags)
    {
        File.WriteAllText(_parent.Combine("values.yaml"), values);
        return RealTool.Run(RealTool.RequireFromConda("helm", helm), ["template", "app", _parent.Path, .. flags]);
    }
}
