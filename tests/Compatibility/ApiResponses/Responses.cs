using Etcd.Protocol.Rpc;
using Google.Protobuf;
using Google.Protobuf.Collections;

namespace ApiResponses;

/// <summary>Compares responses, without what also differs between two clusters of Go's etcd.</summary>
internal static class Responses
{
    /// <param name="erase">Removes more from each part of both responses.</param>
    public static bool AreEqual(Response ours, Response theirs, Action<IMessage>? erase = null) =>
        (ours.Code, ours.Error) == (theirs.Code, theirs.Error)
        && (ours.Messages.SequenceEqual(theirs.Messages) || Reduce(ours, erase).SequenceEqual(Reduce(theirs, erase)));

    public static ResponseHeader? HeaderOf(IMessage message) => message.Descriptor.Fields[1].Accessor.GetValue(message) as ResponseHeader;

    private static IEnumerable<IMessage> Reduce(Response response, Action<IMessage>? erase)
    {
        foreach (IMessage message in response.Messages)
        {
            IMessage copy = message.Descriptor.Parser.ParseFrom(message.ToByteString());
            foreach (IMessage part in Mutator.PartsOf(copy).Reverse())
            {
                EraseChance(part);
                erase?.Invoke(part);
            }
            yield return copy;
        }
    }

    private static void EraseChance(IMessage part)
    {
        switch (part)
        {
            case AuthenticateResponse login:
                login.Token = "";
                break;
            case LeaseTimeToLiveResponse lease:
                lease.TTL = Math.Sign(lease.TTL);
                Sort(lease.Keys, static key => key.ToBase64());
                break;
            case LeaseLeasesResponse list:
                Sort(list.Leases, static lease => $"{lease.ID}");
                break;
            case AlarmResponse list:
                Sort(list.Alarms, static alarm => $"{alarm}");
                break;
            case Member member:
                member.ID = 0;
                member.ClientURLs.Clear();
                if (!member.IsLearner)
                    member.PeerURLs.Clear();
                break;
            case MemberAddResponse or MemberRemoveResponse or MemberUpdateResponse or MemberListResponse:
                Sort((RepeatedField<Member>)part.Descriptor.Fields["members"].Accessor.GetValue(part), static member => member.Name);
                break;
        }
    }

    public static void Sort<T>(RepeatedField<T> items, Func<T, string> by)
    {
        T[] sorted = [.. items.OrderBy(by, StringComparer.Ordinal)];
        items.Clear();
        items.Add(sorted);
    }
}
