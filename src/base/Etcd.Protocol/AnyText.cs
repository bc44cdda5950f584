using Google.Protobuf;
using Google.Protobuf.Collections;

namespace Etcd.Protocol;

/// <summary>How the generated parsers read strings: bytes that are not UTF-8 become U+FFFD. The project file puts these calls into them.
/// </summary>
/// <remarks>Go's etcd up to 3.6 stores, replicates and sends names, passwords and v2 values in any encoding. The library's own readers
/// throw for those, which would stop a member at such an entry.</remarks>
internal static class AnyText
{
    public static string ReadAnyText(this ref ParseContext input) => input.ReadBytes().ToStringUtf8();

    public static void AddAnyEntries(this RepeatedField<string> field, ref ParseContext input, FieldCodec<string> _) =>
        field.Add(input.ReadAnyText());

    public static void AddAnyEntries<T>(this RepeatedField<T> field, ref ParseContext input, FieldCodec<T> codec) =>
        field.AddEntriesFrom(ref input, codec);

    /// <summary>Only our own messages have maps, so their text is valid.</summary>
    public static void AddAnyEntries<TKey, TValue>(
        this MapField<TKey, TValue> field, ref ParseContext input, MapField<TKey, TValue>.Codec codec) =>
        field.AddEntriesFrom(ref input, codec);
}
