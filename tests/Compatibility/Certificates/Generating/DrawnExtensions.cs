using Etcd.Simulation.Scheduling;
using static Certificates.Generating.Der;
using static Certificates.Generating.X509;

namespace Certificates.Generating;

/// <summary>Draws the names, constraints and policies of a whole chain from a few parts, so that they often meet.</summary>
internal static class DrawnExtensions
{
    private static readonly string[] s_domains =
        ["localhost", "test", "etcd.test", "ETCD.test", ".etcd.test", "a.etcd.test", "a-etcd.test", "*.etcd.test", "*a.etcd.test", ""];

    private static readonly string[] s_addresses =
        ["127.0.0.1", "127.0.0.0", "127.0.0.9", "10.0.0.1", "0.0.0.0", "::", "::1", "::ffff:127.0.0.1", "::ffff:0.0.0.0", "2001:db8::1"];

    private static readonly string[] s_localParts =
        ["a", "A", "a.b", "\"a\"", "\\a", "\"a@b\"", "\"a\\\"\"", "\"\"", "a@b", "a\\.", "\"a\"b\""];

    private static readonly string[] s_hosts =
    [
        "[::1]", "[::1%25a]", "[::1%25%41]", "[::ffff:1.2.3.4]", "[1.2.3.4]", "[::01.2.3.4]", "[1:2:3:4:5:6:7::]", "10.0.0.1",
        "a%25.etcd.test", "%41.etcd.test", "a].etcd.test", "a:1", "u:p@etcd.test", "etcd.test.",
    ];

    private static readonly string[] s_policies = ["1.2.3", "1.2.4", "1.2.5", "2.5.29.32.0"];

    public static void Names(Plan plan, SimRandom random)
    {
        int kind = random.Below(4);
        plan.Leaf = random.Below(6) == 0
            ? plan.Leaf.Without(AlternativeNames) with
            {
                Names = [Blueprint.CommonName(random.OneOf("localhost", "127.0.0.1", "*.etcd.test"))],
            }
            : plan.Leaf.WithNames([random.Below(2) == 0 ? Loopback : Dns("localhost"), .. Some(random, 2, () => Name(kind, random))]);
        plan.Host = random.OneOf("localhost", "127.0.0.1", "a.etcd.test");
        if (random.Below(4) == 0)
            return;
        plan.Root = Constrain(plan.Root);
        if (random.Below(3) == 0)
            plan.Middle = random.Below(2) == 0 ? Constrain(plan.NeedMiddle()) : plan.NeedMiddle().WithNames(Name(kind, random));

        Blueprint Constrain(Blueprint ca) => random.Below(3) switch
        {
            0 => ca.Constrained([Constraint(kind, random), .. Some(random, 4, () => Constraint(kind, random))], []),
            1 => ca.Constrained([], [Constraint(kind, random)]),
            _ => ca.Constrained([Constraint(kind, random)], [Constraint(random.Below(4), random)], random.OneOf<bool?>(true, null)),
        };
    }

    public static void Policies(Plan plan, SimRandom random)
    {
        (plan.Leaf, plan.Middle) = (Govern(plan.Leaf), Govern(plan.NeedMiddle()));
        plan.Upper = random.Below(2) == 0 ? null : Govern(plan.Authority("upper", 0x33));

        Blueprint Govern(Blueprint one)
        {
            one = one.WithPolicies([.. Some(random, 3, () => random.Pick(s_policies)).Distinct(StringComparer.Ordinal)]);
            if (random.Below(3) == 0)
                one = one.With(
                    "2.5.29.33", Sequence(Some(random, 2, () => Sequence(Oid(random.Pick(s_policies)), Oid(random.Pick(s_policies))))));
            if (random.Below(2) == 0)
                one = one.With("2.5.29.36", Sequence(Count(0x80), random.Below(2) == 0 ? Count(0x81) : []));
            return random.Below(4) == 0 ? one.With("2.5.29.54", Count(2)) : one;
        }

        byte[] Count(int tag) => Value(tag, [random.OneOf<byte>(0, 0, 1, 2, 0xFF)]);
    }

    private static T[] Some<T>(SimRandom random, int most, Func<T> draw) =>
        [.. Enumerable.Range(0, random.Below(most + 1)).Select(_ => draw())];

    private static byte[] Name(int kind, SimRandom random) => kind switch
    {
        0 => Dns(random.Pick(s_domains)),
        1 => Address(random.Pick(s_addresses)),
        2 => Mail($"{random.Pick(s_localParts)}@{random.Pick(s_domains)}"),
        _ => Link(random.OneOf("https://", "spiffe://", "//") + random.Pick(random.Below(2) == 0 ? s_domains : s_hosts)
            + random.OneOf("", "", ":1", ":", "/a%20b", "?%", "#%")),
    };

    private static byte[] Constraint(int kind, SimRandom random) => kind switch
    {
        0 => Dns(random.Pick(s_domains)),
        1 => Network(Address(random.Pick(s_addresses))[2..], random),
        2 => Mail((random.Below(2) == 0 ? "" : random.Pick(s_localParts) + "@") + random.Pick(s_domains)),
        _ => Link(random.Pick(s_domains)),
    };

    private static byte[] Network(byte[] address, SimRandom random)
    {
        int bits = 8 * address.Length, ones = random.OneOf(0, 8, bits - 32, bits - 24, bits - 3, bits);
        return Value(0x87, address, [.. address.Select((_, at) => (byte)(0xFF00 >> Math.Clamp(ones - (8 * at), 0, 8)))]);
    }
}
