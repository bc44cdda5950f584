using Etcd.Simulation.Checkers;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Tests.Checkers;

/// <summary>The search against an obvious twin that tries every order.</summary>
public sealed class LinearizabilityProperties
{
    [Fact]
    public void Check_RandomHistories_AgreesWithTryingEveryOrder()
    {
        int refused = 0;
        for (ulong seed = 0; seed < 3000; seed++)
        {
            KvCall[] calls = Draw(new SimRandom(seed));
            bool expected = AnyOrderExplains(calls);
            refused += expected ? 0 : 1;
            Assert.True(expected == new LinearizabilityChecker().Check(calls) is null, $"seed {seed}: {string.Join("\n", calls.Select(static c => c.ToString()))}");
        }
        Assert.InRange(refused, 300, 2700); // Both answers come up often.
    }

    /// <summary>Answers are drawn, too, from what is likely: some histories are right, some are not.</summary>
    private static KvCall[] Draw(SimRandom chance)
    {
        var calls = new KvCall[chance.Between(2, 7)];
        for (int i = 0; i < calls.Length; i++)
        {
            var key = new string((char)('a' + chance.Below(2)), 1);
            int kind = chance.Below(4);
            KvRequest request = kind switch
            {
                0 => KvRequest.Of(new KvStep(KvAction.Get, key)),
                1 => KvRequest.Of(new KvStep(KvAction.Delete, key)),
                2 => KvRequest.Of(new KvStep(KvAction.Put, "a", $"{i}"), new KvStep(KvAction.Get, "b")),
                _ => KvRequest.Of(new KvStep(KvAction.Put, key, $"{i}")),
            };
            TimeSpan from = TimeSpan.FromSeconds(chance.Below(10));
            calls[i] = new KvCall(i, request, from);
            if (kind == 3 && chance.Chance(2000))
                continue; // Never answered.
            int seen = chance.Below(calls.Length + 1);
            KvReply got = seen == calls.Length ? default : new KvReply($"{seen}", chance.Between(1, 3), 0, 0);
            KvReply[] replies = [.. request.Then.Select(step => step.Action switch
            {
                KvAction.Get => got,
                KvAction.Delete => new KvReply(null, 0, 0, chance.Below(2)),
                _ => default,
            })];
            calls[i].Answer(new KvResponse(true, replies, 0), from + TimeSpan.FromSeconds(chance.Between(1, 9)));
        }
        return calls;
    }

    private static bool AnyOrderExplains(KvCall[] calls)
    {
        string[] keys = ["a", "b"];
        var model = new KvModel(keys);
        return Explains(model, model.Start, [.. calls]);
    }

    private static bool Explains(KvModel model, KvState state, List<KvCall> left)
    {
        if (left.TrueForAll(static call => call.Returned is null))
            return true;
        foreach (KvCall next in left)
        {
            if (left.Exists(other => other.Returned < next.Invoked))
                continue; // That one had ended before.
            if (model.TryStep(state, next.Request, next.Response, out KvState after) && Explains(model, after, [.. left.Where(call => call != next)]))
                return true;
        }
        return false;
    }
}
