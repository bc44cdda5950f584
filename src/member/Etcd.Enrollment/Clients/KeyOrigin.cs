using System.Globalization;
using Etcd.Enrollment.Access;
using Etcd.Pki.Managed;

namespace Etcd.Enrollment.Clients;

/// <summary>The list's record of one asker for one key of a client (docs/formats/certificates.md#who-asked).</summary>
/// <param name="Asker">Null if the key was first certified without a record.</param>
/// <param name="Time">In Unix milliseconds.</param>
internal sealed record KeyOrigin(Holder Client, string Key, Asker? Asker, long Time)
{
    private const string Issued = "issued", Unknown = "unknown";

    public ListEntry Line => new(OwnerOf(Client, Key), Asker is null ? Unknown : $"{Time}+{Asker.Text}");

    public static IEnumerable<KeyOrigin> In(IssuedList list) => list.Entries.Select(Parse).OfType<KeyOrigin>();

    public static IEnumerable<KeyOrigin> Of(IssuedList list, Holder client, string key) =>
        list.Of(OwnerOf(client, key)).Select(Parse).OfType<KeyOrigin>();

    private static string OwnerOf(Holder client, string key) => $"{Issued}:{client.Name}:{client.Generation}:{key}";

    private static KeyOrigin? Parse(ListEntry line)
    {
        if (line.Owner.Split(':') is not [Issued, var name, var generation, var key])
            return null;
        var origin = new KeyOrigin(Holder.Client(name, generation), key, Asker: null, Time: 0);
        return line.Value.Split('+') switch
        {
            [Unknown] => origin,
            [var text, .. var fields] when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long time)
                && time <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() && Asker.Parse(fields) is { } asker =>
                origin with { Asker = asker, Time = time },
            _ => null,
        };
    }
}
