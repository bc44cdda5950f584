using System.Globalization;
using Etcd.Pki.Requests;
using Etcd.Pki.Text;

namespace Cfssl;

/// <summary>Reads the JSON of a request, and says which fields of it have no effect: the original ignores them silently.</summary>
internal static class RequestFile
{
    private static readonly string[] s_fields = ["CN", "names", "hosts", "key", "ca", "serialnumber", "crl_url", "delegation_enabled", "extensions"];
    private static readonly string[] s_caFields = ["pathlen", "pathlenzero", "expiry", "backdate"];
    private static readonly string[] s_keyFields = ["algo", "size"];
    private static readonly string[] s_nameFields = ["C", "ST", "L", "O", "OU", "E", "OID"];

    /// <param name="file">Its name, or <c>-</c> for standard input.</param>
    /// <exception cref="Etcd.Certificates.Errors.PkiException">It cannot be read, or is not a request.</exception>
    public static RequestSpec Read(CommandContext context, string file)
    {
        GoJsonValue json = GoJsonValue.Parse(context.Console.ReadFileOrInput(file), file);
        string name = file == "-" ? "the request" : file;
        foreach (string hint in json.IsObject ? Hints(json, name, context.Options) : [])
            context.Console.Error.Write($"hint: {hint}\n");
        RequestSpec request = RequestSpec.FromJson(json);
        // -hostname replaces the hosts of the request.
        HostHints.Write(context, context.Options.Hosts.Length == 0 ? request.Hosts : null, name);
        return request;
    }

    private static IEnumerable<string> Hints(GoJsonValue json, string name, CfsslOptions options)
    {
        if (json.Find("signing") is not null)
        {
            yield return $"{name} is a signing configuration, not a request: name it with -config, and begin a request with cfssl print-defaults csr";
            yield break;
        }
        if (json.Find("expiry") is not null)
        {
            yield return $"\"expiry\" at the top of {name} has no effect: the life of a CA is \"ca\": {{\"expiry\": \"87600h\"}}, the life of other certificates is the \"expiry\" of their profile in the file of -config";
        }
        if (options is { IsCa: true, Config.Length: > 0 })
            yield return $"-config has no effect together with -initca: the life of a new CA is \"ca\": {{\"expiry\": \"87600h\"}} in {name}";
        foreach (string hint in Unknown(json, "", s_fields, name).Concat(Unknown(json.Find("ca"), "ca", s_caFields, name)).Concat(Unknown(json.Find("key"), "key", s_keyFields, name)))
            yield return hint;
        foreach (string hint in Invisible(json, ["CN"], name))
            yield return hint;
        foreach (GoJsonValue part in json.Find("names") is { IsArray: true } names ? names.Items("[]csr.Name") : [])
        {
            foreach (string hint in Unknown(part, "names", s_nameFields, name).Concat(Invisible(part, s_nameFields, name)))
                yield return hint;
        }
    }

    private static IEnumerable<string> Unknown(GoJsonValue? json, string place, string[] known, string name)
    {
        foreach ((string field, _) in json is { IsObject: true } ? json.Members("") : [])
        {
            if (known.Contains(field, StringComparer.OrdinalIgnoreCase) || (place.Length == 0 && field.Equals("expiry", StringComparison.OrdinalIgnoreCase)))
                continue;
            string where = place.Length > 0 ? $"\"{place}\" in {name}" : name;
            string? meant = Array.Find(known, each => field.Length > 2 && (each.StartsWith(field, StringComparison.OrdinalIgnoreCase) || IsNear(field, each)));
            yield return $"the field \"{field}\" of {where} has no effect; {(meant is null ? $"known are {string.Join(", ", known)}" : $"did you mean \"{meant}\"?")}";
        }
    }

    /// <summary>etcd and Kubernetes compare the parts of a subject with the names of users and groups, byte by byte.</summary>
    private static IEnumerable<string> Invisible(GoJsonValue json, string[] fields, string name)
    {
        foreach (string field in json.IsObject ? fields : [])
        {
            string text = json.Find(field) is { IsString: true } value ? value.AsString() : "";
            int at = Array.FindIndex([.. text], static letter => char.IsControl(letter) || letter is '\u200b' or '\ufeff' || (letter != ' ' && char.IsWhiteSpace(letter)));
            if (at >= 0)
                yield return string.Create(CultureInfo.InvariantCulture, $"\"{field}\" in {name} has the invisible character U+{(int)text[at]:X4}, which becomes part of the name");
            else if (text is [' ', ..] or [.., ' '])
                yield return $"\"{field}\" in {name} begins or ends with a space, which becomes part of the name";
        }
    }

    /// <summary>The same letters but for one or two at the end: <c>expire</c>, <c>host</c>.</summary>
    private static bool IsNear(string one, string other)
    {
        int common = one.ToUpperInvariant().Zip(other.ToUpperInvariant()).TakeWhile(static pair => pair.First == pair.Second).Count();
        return common >= 3 && Math.Max(one.Length, other.Length) - common <= 2;
    }
}
