namespace Etcd.Settings;

/// <summary>Marks the parts of a setting that only systemd or the kubelet can fill in, so that none is taken for a value.</summary>
internal static class Placeholder
{
    private const char Mark = '\uFFFC';

    public static string For(string text) => $"{Mark}{text}{Mark}";

    public static bool IsIn(string value) => value.Contains(Mark, StringComparison.Ordinal);

    /// <summary>The first one of a value, as its file spells it.</summary>
    public static string FirstIn(string value) => value.Split(Mark, StringSplitOptions.RemoveEmptyEntries)[value[0] == Mark ? 0 : 1];
}
