using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Verifying;
using static Etcd.Tls.Tests.Verification.CertificateMaker;
using static Etcd.Tls.Tests.Verification.PolicyExtensions;

namespace Etcd.Tls.Tests.Verification;

/// <summary>Chains as clusters have them, and every way to break one. Names are unique, so that one bundle can trust the anchors of all.</summary>
internal sealed class ChainCases : IDisposable
{
    private const string OtherUsage = "1.3.6.1.5.5.7.3.3"; // Code signing.

    private readonly CertificateMaker _maker = new();
    private readonly List<ChainCase> _all = [];

    public ChainCases()
    {
        AddRoots();
        AddHosts();
        AddKeys();
        AddSha1();
        AddIntermediates();
        AddDates();
        AddUsages();
        AddConstraints();
        AddPolicies();
    }

    public IReadOnlyList<ChainCase> All => _all;

    public string LeafKeyPem => _maker.LeafKeyPem;

    public void Dispose() => _maker.Dispose();

    private void AddRoots()
    {
        Simple("ordinary", true);
        Simple("no key identifiers", true, root: new Traits { IsAuthority = true, HasKeyIds = false }, leaf: new Traits { HasKeyIds = false });
        Simple("CA without basic constraints", false, root: new Traits { IsAuthority = null });
        Simple("CA:FALSE on the CA", false, root: new Traits { IsAuthority = false });
        Simple("CA that may not sign certificates", false, root: new Traits { IsAuthority = true, KeyUsage = X509KeyUsageFlags.DigitalSignature });
        Simple("RSA-PSS signature", true, leaf: new Traits { IsPss = true });

        X509Certificate2 same = _maker.Root("same subject", traits: new Traits { IsAuthority = true, HasKeyIds = false });
        Add("same subject for CA and leaf", true, new Traits { Subject = "same subject", HasKeyIds = false }, same, RootKey, [], [same]);
        X509Certificate2 sameWithIds = _maker.Root("same subject, with key identifiers");
        Add("same subject, with key identifiers", true, new Traits { Subject = "same subject, with key identifiers" }, sameWithIds, RootKey, [], [sameWithIds]);

        X509Certificate2 old = _maker.Root("replaced"), next = _maker.Root("replaced", OtherRootKey);
        Add("CA replaced under one name, new leaf", true, new Traits(), next, OtherRootKey, [], [old, next]);
        Add("CA replaced under one name, no key identifiers", true, new Traits { HasKeyIds = false }, next, OtherRootKey, [], [old, next]);
        Add("CA replaced under one name, key identifier of the other", true, new Traits(), old, OtherRootKey, [], [old, next]);
        X509Certificate2 known = _maker.Root("namesake");
        Add("unknown CA with the name of a trusted one", false, new Traits(), _maker.Root("namesake", OtherRootKey), OtherRootKey, [], [known]);
        Add("unknown CA", false, new Traits(), _maker.Root("nobody knows"), RootKey, [], []);
        X509Certificate2 pinned = _maker.Make(new Traits { Subject = "pinned" }, _maker.Root("nobody knows"));
        _all.Add(new ChainCase("the certificate itself is trusted", true, pinned, [], [pinned]));
    }

    private void AddHosts()
    {
        AddHost("127.0.0.1", true, "127.0.0.1");
        AddHost("127.0.0.1", true, "::ffff:127.0.0.1");
        AddHost("127.0.0.1", false, "10.0.0.1", "localhost");
        AddHost("127.0.0.1", false, "localhost");
        AddHost("127.0.0.1", false, "*.0.0.1");
        AddHost("127.0.0.1", false);
        AddHost("localhost", true, "LocalHost");
        AddHost("localhost", false, "127.0.0.1");
        AddHost("localhost", false, "*");
        AddHost("a.wild.test", true, "10.0.0.1", "*.wild.test");
        AddHost("A.Wild.test", true, "*.wild.test");
        AddHost("a.wild.test.", true, "*.wild.test");
        AddHost("a.b.wild.test", false, "*.wild.test");
        AddHost("a.b.wild.test", false, "*.*.wild.test");
        AddHost("a.b.wild.test", false, "a.*.wild.test");
        AddHost("wild.test", false, "*.wild.test");
        AddHost("wild.test", true, "*.test");
        AddHost("ab.wild.test", false, "a*.wild.test");
        AddHost("under_score.test", true, "under_score.test");
        AddHost("a.wild.test", false, ".wild.test");
        AddHost("a.wild.test", false, "a.wild.test.");
    }

    private void AddHost(string host, bool isAccepted, params string[] hosts)
    {
        Simple($"called {host}, valid for [{string.Join(' ', hosts)}]", isAccepted, leaf: new Traits { Subject = host, Hosts = hosts });
        _all[^1] = _all[^1] with { Host = host, IsWrongHostOnly = !isAccepted };
    }

    private void AddKeys()
    {
        foreach ((int key, HashAlgorithmName hash) in (ReadOnlySpan<(int, HashAlgorithmName)>)
            [(P256Key, HashAlgorithmName.SHA256), (P256Key, HashAlgorithmName.SHA512), (P384Key, HashAlgorithmName.SHA384), (P521Key, HashAlgorithmName.SHA512), (RootKey, HashAlgorithmName.SHA512)])
        {
            X509Certificate2 root = _maker.Root($"root with key {key}, {hash}", key);
            Add($"key {key}, {hash}", true, new Traits { Hash = hash }, root, key, [], [root]);
        }
        X509Certificate2 ec = _maker.Root("root that signs by ECDSA and SHA-1", P256Key);
        Add("ECDSA with SHA-1 on the leaf", false, new Traits { Hash = HashAlgorithmName.SHA1 }, ec, P256Key, [], [ec]);
        X509Certificate2 other = _maker.Root("two kinds of key", P256Key), signer = _maker.Root("two kinds of key");
        Add("CA replaced by one with another kind of key", true, new Traits { HasKeyIds = false }, signer, RootKey, [], [other, signer]);
        Add("CA of the name has another kind of key", false, new Traits(), _maker.Root("root with key 6, SHA384"), RootKey, [], []);
    }

    private void AddSha1()
    {
        Traits sha1 = new() { Hash = HashAlgorithmName.SHA1 };
        Simple("SHA-1 on the root itself", true, root: sha1 with { IsAuthority = true });
        Simple("SHA-1 on the leaf", false, leaf: sha1);
        Middle("SHA-1 on the intermediate", false, sha1);
        X509Certificate2 middle = _maker.Make(sha1 with { Subject = "trusted SHA-1 middle", Key = MiddleKey, IsAuthority = true }, _maker.Root("root of a SHA-1 middle"));
        Add("SHA-1 on a trusted intermediate", true, new Traits(), middle, MiddleKey, [], [middle]);
    }

    private void AddIntermediates()
    {
        Middle("intermediate", true, new Traits());
        Middle("intermediate without key identifiers", true, new Traits { HasKeyIds = false });
        Middle("intermediate that is not a CA", false, new Traits { IsAuthority = false });
        X509Certificate2 root = _maker.Root("root of missing middle");
        X509Certificate2 middle = _maker.Make(new Traits { Subject = "missing middle", Key = MiddleKey, IsAuthority = true }, root);
        Add("intermediate not sent", false, new Traits(), middle, MiddleKey, [], [root]);
        X509Certificate2 trusted = _maker.Make(new Traits { Subject = "trusted middle", Key = MiddleKey, IsAuthority = true }, root);
        Add("intermediate in the bundle, its root not", true, new Traits(), trusted, MiddleKey, [], [trusted]);

        X509Certificate2 top = _maker.Root("root of two");
        X509Certificate2 upper = _maker.Make(new Traits { Subject = "upper", Key = OtherMiddleKey, IsAuthority = true }, top);
        X509Certificate2 lower = _maker.Make(new Traits { Subject = "lower", Key = MiddleKey, IsAuthority = true }, upper, OtherMiddleKey);
        AddCrossSigned();
        Add("two intermediates, sent in the wrong order", true, new Traits(), lower, MiddleKey, [upper, lower], [top]);
        Add("two intermediates and strangers", true, new Traits(), lower, MiddleKey, [middle, lower, top, upper], [top]);
        Add("the upper of two intermediates is missing", false, new Traits(), lower, MiddleKey, [lower], [top]);
    }

    /// <summary>One authority with certificates from two others, as when a new root is introduced, and two that signed each other.</summary>
    private void AddCrossSigned()
    {
        X509Certificate2 old = _maker.Root("old root", traits: new Traits { IsAuthority = true, EndsInDays = -1 }), next = _maker.Root("next root", OtherRootKey);
        Traits crossed = new() { Subject = "crossed", Key = MiddleKey, IsAuthority = true };
        X509Certificate2 byOld = _maker.Make(crossed, old), byNext = _maker.Make(crossed, next, OtherRootKey);
        Add("cross-signed, the first way has expired", true, new Traits(), byOld, MiddleKey, [byOld, byNext], [old, next]);
        Add("cross-signed, the only way has expired", false, new Traits(), byOld, MiddleKey, [byOld], [old]);
        X509Certificate2 one = _maker.Root("ring one", MiddleKey), two = _maker.Root("ring two", OtherMiddleKey);
        X509Certificate2 oneByTwo = _maker.Make(new Traits { Subject = "ring one", Key = MiddleKey, IsAuthority = true }, two, OtherMiddleKey);
        X509Certificate2 twoByOne = _maker.Make(new Traits { Subject = "ring two", Key = OtherMiddleKey, IsAuthority = true }, one, MiddleKey);
        Add("two authorities that signed each other", false, new Traits(), oneByTwo, MiddleKey, [oneByTwo, twoByOne], []);
    }

    private void AddDates()
    {
        Traits expired = new() { StartsInDays = -10, EndsInDays = -1 }, early = new() { StartsInDays = 1 };
        Simple("expired leaf", false, leaf: expired);
        Simple("leaf of tomorrow", false, leaf: early);
        Simple("expired root", false, root: expired with { IsAuthority = true });
        Middle("expired intermediate", false, expired);
        X509Certificate2 old = _maker.Root("renewed", traits: expired with { IsAuthority = true }), next = _maker.Root("renewed");
        Add("root renewed for the same key, both in the bundle", true, new Traits(), next, RootKey, [], [old, next]);
    }

    private void AddUsages()
    {
        string[] both = [ChainVerifier.ServerUsage, ChainVerifier.ClientUsage];
        Simple("both usages", true, leaf: new Traits { Usages = both });
        Simple("any usage", true, leaf: new Traits { Usages = ["2.5.29.37.0"] });
        Simple("another usage on the leaf", false, leaf: new Traits { Usages = [OtherUsage] });
        Simple("unknown usage on the leaf", false, leaf: new Traits { Usages = ["1.2.3.4"] });
        Simple("another usage on the root", false, root: new Traits { IsAuthority = true, Usages = [OtherUsage] });
        Middle("another usage on the intermediate", false, new Traits { Usages = [OtherUsage] });
        Middle("both usages on the intermediate", true, new Traits { Usages = both });
    }

    private void AddConstraints()
    {
        Simple("path length 0", true, root: new Traits { IsAuthority = true, PathLength = 0 });
        X509Certificate2 root = _maker.Root("short path", traits: new Traits { IsAuthority = true, PathLength = 0 });
        X509Certificate2 middle = _maker.Make(new Traits { Subject = "one too many", Key = MiddleKey, IsAuthority = true }, root);
        Add("path length 0 and an intermediate", false, new Traits(), middle, MiddleKey, [middle], [root]);
        Middle("path length 0 on the intermediate", true, new Traits { PathLength = 0 });
        Simple("unknown critical extension on the leaf", false, leaf: new Traits { HasUnknownCritical = true });
        Simple("unknown critical extension on the root", false, root: new Traits { IsAuthority = true, HasUnknownCritical = true });
        Constrained("permitted names", true, ["localhost", "127.0.0.0/8"]);
        Constrained("permitted names, another domain", false, ["example.com", "127.0.0.0/8"]);
        Constrained("permitted addresses, another network", false, ["localhost", "10.0.0.0/8"]);
        Constrained("permitted names only, addresses are free", true, ["localhost"]);
        Constrained("excluded name", false, [], "localhost");
        Constrained("excluded network", false, [], "127.0.0.0/8");
        Constrained("excluded name of others", true, [], "example.com", "10.0.0.0/8");
        Middle("permitted names on the intermediate, another domain", false, new Traits { Permitted = ["example.com"] });
        AddMoreConstraints();
    }

    private void AddMoreConstraints()
    {
        Named("permitted domain and names below it", true, ["127.0.0.1", "a.b.example.com", "example.com"], ["Example.com"]);
        Named("permitted domain, a name that ends alike", false, ["127.0.0.1", "badexample.com"], ["example.com"]);
        Named("permitted names below a domain", true, ["127.0.0.1", "a.example.com"], [".example.com"]);
        Named("permitted names below a domain, the domain itself", false, ["127.0.0.1", "example.com"], [".example.com"]);
        Named("permitted wildcard", true, ["127.0.0.1", "*.example.com"], ["example.com"]);
        Named("permitted URI", true, ["127.0.0.1", "spiffe://cluster.test/etcd"], ["uri:cluster.test"]);
        Named("permitted URI, another host", false, ["127.0.0.1", "spiffe://other.test/etcd"], ["uri:cluster.test"]);
        Named("permitted mailboxes", true, ["127.0.0.1", "ann@example.com"], ["mail:example.com"]);
        Named("permitted mailboxes, another domain", false, ["127.0.0.1", "ann@example.org"], ["mail:example.com"]);
        Named("excluded mailbox", false, ["127.0.0.1", "ann@example.com"], [], "mail:ann@example.com");
    }

    private void AddPolicies()
    {
        const string One = "1.3.6.1.4.1.99999.1", Two = "1.3.6.1.4.1.99999.2";
        Simple("CA that demands a policy, of which an anchor has no say", true, root: new Traits { IsAuthority = true, MoreExtensions = [Constraints(0)] });
        Governed("a policy is demanded, none is there", false, [], Constraints(0));
        Governed("a policy is demanded, the leaf has none", false, [], Policies(One), Constraints(0));
        Governed("a policy is demanded and there", true, [Policies(One)], Policies(One), Constraints(0));
        Governed("a policy is demanded, the leaf has another", false, [Policies(Two)], Policies(One), Constraints(0));
        Governed("a policy is demanded, any will do", true, [Policies(Two)], Policies(Any), Constraints(0));
        Governed("a policy is demanded, the leaf has any", true, [Policies(Any)], Policies(One), Constraints(0));
        Governed("a policy is demanded, any does not count", false, [Policies(Any)], Policies(One), Constraints(0), InhibitAny(0));
        Governed("a policy is demanded from the leaf on", false, [], Policies(One), Constraints(1));
        Governed("a policy is demanded after the leaf", true, [], Policies(One), Constraints(2));
        Governed("a policy is renamed", true, [Policies(Two)], Policies(One), Mapping(One, Two), Constraints(0));
        Governed("a policy is renamed, the leaf has the old name", false, [Policies(One)], Policies(One), Mapping(One, Two), Constraints(0));
        Governed("every policy is renamed", false, [Policies(Two)], Policies(One), Mapping(Any, Two));
        Governed("the leaf demands a policy itself", false, [Constraints(0)]);
    }

    /// <summary>Root, one intermediate and a leaf with these extensions.</summary>
    private void Governed(string name, bool isAccepted, X509Extension[] leaf, params X509Extension[] middle)
    {
        X509Certificate2 root = _maker.Root("root: " + name);
        X509Certificate2 authority = _maker.Make(new Traits { Subject = "middle: " + name, Key = MiddleKey, IsAuthority = true, MoreExtensions = middle }, root);
        Add(name, isAccepted, new Traits { MoreExtensions = leaf }, authority, MiddleKey, [authority], [root]);
    }

    private void Constrained(string name, bool isAccepted, string[] permitted, params string[] excluded) =>
        Simple(name, isAccepted, root: new Traits { IsAuthority = true, Permitted = permitted, Excluded = excluded });

    private void Named(string name, bool isAccepted, string[] hosts, string[] permitted, params string[] excluded) =>
        Simple(name, isAccepted, root: new Traits { IsAuthority = true, Permitted = permitted, Excluded = excluded }, leaf: new Traits { Hosts = hosts });

    private void Simple(string name, bool isAccepted, Traits? root = null, Traits? leaf = null)
    {
        X509Certificate2 authority = _maker.Root("root: " + name, traits: root);
        Add(name, isAccepted, leaf ?? new Traits(), authority, RootKey, [], [authority]);
    }

    /// <summary>Root, one intermediate with these traits, leaf.</summary>
    private void Middle(string name, bool isAccepted, Traits traits)
    {
        X509Certificate2 root = _maker.Root("root: " + name);
        bool isAuthority = name != "intermediate that is not a CA";
        X509Certificate2 middle = _maker.Make(traits with { Subject = "middle: " + name, Key = MiddleKey, IsAuthority = isAuthority }, root);
        Add(name, isAccepted, new Traits(), middle, MiddleKey, [middle], [root]);
    }

    private void Add(string name, bool isAccepted, Traits leaf, X509Certificate2 issuer, int issuerKey, X509Certificate2[] sent, X509Certificate2[] trusted) =>
        _all.Add(new ChainCase(name, isAccepted, _maker.Make(leaf with { Key = LeafKey }, issuer, issuerKey), sent, trusted));
}
